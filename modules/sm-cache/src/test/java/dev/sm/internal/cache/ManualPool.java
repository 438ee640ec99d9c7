package dev.sm.internal.cache;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

import dev.sm.continuum.ContinuumAlgorithms;
import dev.sm.internal.cache.bootstrap.ContinuumFactory;
import dev.sm.internal.cache.command.PlainCodec;
import dev.sm.internal.cache.migration.Layout;
import dev.sm.internal.cache.migration.Phase;
import dev.sm.internal.cache.node.ConfiguredNodes;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.node.PoolTimer;
import dev.sm.internal.cache.pool.CommandDispatcher;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.cache.topology.KeyEncoder;
import dev.sm.internal.cache.topology.KeyMover;
import dev.sm.internal.cache.topology.MigratingRequest;
import dev.sm.internal.cache.topology.MigrationHooks;
import dev.sm.internal.cache.topology.NestedPools;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.cache.topology.TopologyHistory;
import dev.sm.internal.cache.topology.Transfer;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.MigrationCommand.Guard;
import dev.sm.storage.MigrationCommand.Promote;
import dev.sm.storage.NodeRecord.Stage;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The parts of a pool with two {@link ManualNode nodes}. All its work is done on the
 * test's thread, and delayed tasks run only when the test lets time pass.
 */
public final class ManualPool implements AutoCloseable {

	public static final String NAME = "p";

	public static final Layout ON_FIRST = new Layout(Map.of("n1", 1), null, null, null);

	public static final Layout ON_SECOND = ON_FIRST.withWeights(Map.of("n2", 1));

	public static final Layout ON_BOTH = ON_FIRST.withWeights(Map.of("n1", 1, "n2", 1));

	private static final ContinuumFactory CONTINUA = new ContinuumFactory(new ContinuumAlgorithms(List.of()));

	private final SimulatedTime time = SimulatedTime.steady();

	/** Stands still while commands are delayed, or a thread would time them out. */
	private final AtomicLong clock = new AtomicLong();

	private final PoolTimer timer = new PoolTimer(this.clock::get, this.time::after);

	private final ManualNode first = new ManualNode("n1", this.time);

	private final ManualNode second = new ManualNode("n2", this.time);

	private final PoolSettings settings;

	private final List<PoolNode> nodes;

	public ManualPool() {
		this(UnaryOperator.identity());
	}

	public ManualPool(UnaryOperator<PoolSettingsBuilder> change) {
		this.settings = TestPools.memory(2, (pool) -> change.apply(pool.algorithm("modulo")));
		this.nodes = List.of(poolNode(0, this.first), poolNode(1, this.second));
	}

	private PoolNode poolNode(int position, ManualNode node) {
		return new PoolNode(this.settings.nodes().get(position), position, node, TestPools.permissiveBulkhead(),
				List.of());
	}

	public ManualNode first() {
		return this.first;
	}

	public ManualNode second() {
		return this.second;
	}

	public ConfiguredNodes configured() {
		return new ConfiguredNodes(this.settings, this.nodes);
	}

	public SimulatedTime time() {
		return this.time;
	}

	public void pass(Duration duration) {
		this.time.runUntil(this.time.now() + duration.toNanos());
	}

	/** Lets time pass, and moves the pool's clock too. No command may be delayed. */
	public void passOnClock(Duration duration) {
		this.clock.addAndGet(duration.toNanos());
		pass(duration);
	}

	/** Raises the records of both nodes. */
	public void enter(long migrationId, Stage stage) {
		this.first.enter(migrationId, stage);
		this.second.enter(migrationId, stage);
	}

	/** Returns the mover of one more instance. */
	public KeyMover mover(String name) {
		return new KeyMover(name, this.settings.timeout(), this.time::after);
	}

	/** Returns the way from the first node to the second. */
	public Transfer transfer(long migrationId) {
		return new Transfer(new Guard(NAME, migrationId), this.nodes.get(0), this.nodes.get(1));
	}

	/** Moves keys from the first node to the second. */
	public CompletableFuture<KeyMover.Result> move(KeyMover mover, long migrationId, String... keys) {
		return mover.move(transfer(migrationId), Stream.of(keys).map(Utf8::bytes).toList());
	}

	/** Leaves a key marked on the first node, with an invisible copy on the second. */
	public void moveHalfway(long migrationId, String key) {
		this.second.loseNext(Promote.class);
		assertThat(move(mover("crashed"), migrationId, key)).isCompletedExceptionally();
	}

	/** Returns a key that {@link #ON_BOTH} places on a node. */
	public String keyOn(String node) {
		return TestPools.keyOn(new DefaultShardedTemplate(open(ON_BOTH)), node);
	}

	public Topology topology(Phase.View view) {
		return new Topology(view.migrationId(), CONTINUA.continuum(this.settings, view.from()),
				view.isMigrating() ? CONTINUA.continuum(this.settings, view.to()) : null, this.nodes,
				view.from().weights(), view.to().weights());
	}

	/** Returns the pool of one more instance, outside a migration. */
	public Pool open(Layout layout) {
		return open(new TopologyHistory(topology(new Phase.View(1, false, layout, layout)), false),
				MigrationHooks.NONE);
	}

	public Pool open(TopologyHistory topologies, MigrationHooks hooks) {
		CommandDispatcher dispatcher = new CommandDispatcher(this.settings, this.timer, CacheListener.NONE,
				new MigratingRequest.Context(NAME, topologies, hooks, this.timer.later(), this.timer.clock()), null);
		return new Pool(configured(), topologies, new KeyEncoder("", NestedPools.NONE), new PlainCodec(), dispatcher,
				Runnable::run, null);
	}

	@Override
	public void close() {
		this.timer.close();
		this.nodes.forEach(PoolNode::close);
	}

}
