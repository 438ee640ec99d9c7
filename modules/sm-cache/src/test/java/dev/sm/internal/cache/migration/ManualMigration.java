package dev.sm.internal.cache.migration;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

import dev.sm.cache.AsyncShardedOperations;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Transaction;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.ManualPool;
import dev.sm.internal.cache.SimulatedCoordination;
import dev.sm.internal.cache.SimulatedTime;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.template.DefaultShardedTemplate;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.cache.topology.TopologyHistory;
import dev.sm.storage.NodeRecord;

/**
 * The coordination store and the instances of a {@link ManualPool}. Unlike in a
 * {@link MigrationWorld}, nothing happens by chance.
 */
final class ManualMigration {

	static final PoolNames NAMES = PoolNames.of("/sm", ManualPool.NAME);

	static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(20);

	private final ManualPool pool;

	private final SimulatedTime time;

	private final SimulatedCoordination store;

	private final List<String> steps = new ArrayList<>();

	ManualMigration(ManualPool pool) {
		this.pool = pool;
		this.time = pool.time();
		this.store = new SimulatedCoordination(this.time);
		write(TestPhases.BEFORE);
	}

	SimulatedCoordination store() {
		return this.store;
	}

	/** Returns the steps that instances have reported, and whether each was aborted. */
	List<String> steps() {
		return this.steps;
	}

	Phase phase() {
		return PhaseDocument.parse(this.store.get(NAMES.phase()).value());
	}

	void write(Phase phase) {
		this.store.commit(Transaction.builder().put(NAMES.phase(), PhaseDocument.format(phase)).build());
	}

	/** Stores a phase, as an operator's request does, and lets the instances react. */
	void enter(Phase phase) {
		write(phase);
		proceed();
	}

	/** Lets enough time pass for a whole migration, unless something holds it up. */
	void proceed() {
		this.pool.pass(Duration.ofSeconds(1));
	}

	NodeRecord recordOf(Phase phase) {
		return NodeRecords.of(this.pool.configured().settings(), "n1", phase);
	}

	/** Starts an instance. The first one becomes the controller. */
	Instance start(String name) {
		Instance instance = startUnaware(name);
		instance.participant().start();
		instance.participant().began(instance.session());
		proceed();
		return instance;
	}

	/** Starts an instance that does not watch the store, and so misses later phases. */
	Instance startUnaware(String name) {
		return startUnaware(name, this.store.client(() -> true), (task) -> this.time.after(0, task));
	}

	Instance startUnaware(String name, CoordinationStore client, Executor loop) {
		TopologyHistory topologies = new TopologyHistory(this.pool.topology(phase().view()), false);
		MigrationContext context = new MigrationContext(ManualPool.NAME, name, NAMES, NAMES.connections() + name,
				client, topologies, this.pool::topology, this.pool.configured(), CONFIRMATION_TIMEOUT.toNanos(), 0,
				() -> CompletableFuture.completedFuture(true));
		MigrationSupport support = new MigrationSupport(ManualPool.NAME, this.pool.mover(name),
				KeyspaceScan.of(ManualPool.NAME, new byte[0], null, this.time::after), null, loop, this.time::after,
				this.time::now);
		MigrationParticipant participant = new MigrationParticipant(context, support, phase(),
				this.store.get(NAMES.phase()).revision(), new Steps());
		return new Instance(participant, this.pool.open(topologies, participant), this.store.open());
	}

	void crash(Instance instance) {
		instance.participant().stop();
		this.store.close(instance.session());
	}

	private final class Steps implements CacheListener {

		@Override
		public void onCommand(String pool, String node, String operation, Outcome outcome, long nanos) {
		}

		@Override
		public void onStep(String pool, long migration, MigrationPhase step, Map<String, Integer> weights,
				boolean aborted) {
			steps().add(step + " " + aborted);
		}

	}

	record Instance(MigrationParticipant participant, Pool pool, String session) {

		AsyncShardedOperations cache() {
			return new DefaultShardedTemplate(this.pool).async();
		}

	}

}
