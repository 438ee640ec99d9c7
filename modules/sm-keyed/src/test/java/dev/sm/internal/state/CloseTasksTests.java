package dev.sm.internal.state;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import dev.sm.internal.fence.OtherThread;
import dev.sm.internal.ownership.TestShard;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Tests the detection of deadlocks between the drops of two shards. */
class CloseTasksTests {

	private final CloseTasks closes = new CloseTasks();

	private final Shard first = TestShard.held("1");

	private final Shard second = TestShard.held("2");

	private final CompletableFuture<Boolean> gate = new CompletableFuture<>();

	@AfterEach
	void endCloses() {
		this.gate.complete(true);
	}

	@Test
	void dropsReturnIfTheirClosesWaitForEachOther() {
		Future<?> firstDrop = OtherThread.start(() -> drop(this.first, List.of(this.second)));
		Future<?> secondDrop = OtherThread.start(() -> drop(this.second, List.of(this.first)));
		assertThat(firstDrop).succeedsWithin(OtherThread.TIMEOUT);
		assertThat(secondDrop).succeedsWithin(OtherThread.TIMEOUT);
	}

	@Test
	void dropKeepsWaitingIfTheCalledShardIsOnlySlowToClose() {
		OtherThread.start(() -> drop(this.second, List.of()));
		Future<?> firstDrop = OtherThread.start(() -> drop(this.first, List.of(this.second)));
		assertThatExceptionOfType(TimeoutException.class).isThrownBy(() -> firstDrop.get(500, TimeUnit.MILLISECONDS));
		this.gate.complete(true);
		assertThat(firstDrop).succeedsWithin(OtherThread.TIMEOUT);
	}

	/** Drops a shard whose only close has called some shards, and ends with the gate. */
	private void drop(Shard shard, List<Shard> called) {
		CloseTasks.Task close = new CloseTasks.Task("rooms", this.gate::join,
				(shards) -> called.stream().anyMatch(shards::contains));
		this.closes.runForDrop(shard, List.of(close), Duration.ofDays(1));
	}

}
