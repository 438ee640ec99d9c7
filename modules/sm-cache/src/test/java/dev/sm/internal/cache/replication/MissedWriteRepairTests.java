package dev.sm.internal.cache.replication;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.ScriptedNodes;
import dev.sm.internal.cache.TestPools;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class MissedWriteRepairTests {

	private static final Duration TIMEOUT = Duration.ofMinutes(1);

	private final ScriptedNodes nodes = new ScriptedNodes();

	private final PoolSettings settings = ScriptedNodes.settings(1, TIMEOUT.toMillis());

	private final Queue<Consumer<PendingWrites.End>> writes = new ArrayDeque<>();

	@Test
	void aWriteThatIsMissedJustAsTheRepairEndsIsRepairedToo() {
		// The repair reads the clock after it has found no work, and before it ends.
		assertRepairsTheWrite(repairWith(() -> {
			missTheWrite();
			return 0;
		}, () -> false));
	}

	@Test
	void aRepairThatIsRequestedJustAsAnotherPausesRuns() {
		// The repair finds a reason to pause only once, as with a circuit breaker that
		// closes just after it was checked.
		assertRepairsTheWrite(repairWith(() -> 0, this::missTheWrite));
	}

	/** Returns false if the write was missed before. */
	private boolean missTheWrite() {
		if (this.writes.isEmpty()) {
			return false;
		}
		this.writes.remove().accept(PendingWrites.End.MISSED);
		return true;
	}

	private void assertRepairsTheWrite(MissedWriteRepair repair) {
		try (NodeStorage storage = this.nodes
			.create(new NodeConfig("n1", ScriptedNodes.URL, null, null, TIMEOUT, null))) {
			PoolNode node = new PoolNode(this.settings.nodes().get(0), 0, storage, TestPools.permissiveBulkhead(),
					List.of());
			Replica replica = new Replica(node, new PendingWrites(10, Hints.NONE), true);
			this.writes.add(repair.register(replica, List.of(new byte[] { 'k' })));
			repair.begin(replica);
			assertThat(this.nodes.sent(NodeCommand.Delete.class)).hasSize(1);
			assertThat(replica.writes().missed()).isZero();
		}
	}

	private MissedWriteRepair repairWith(LongSupplier clock, BooleanSupplier closed) {
		ReplicaContext.Recorder ignored = (node, operation, failure, started) -> {
		};
		return new MissedWriteRepair(new ReplicaContext("p", new byte[0], true, this.settings.replicas(),
				TIMEOUT.toNanos(), (delay, task) -> task.run(), clock, closed, ignored, CacheListener.NONE));
	}

}
