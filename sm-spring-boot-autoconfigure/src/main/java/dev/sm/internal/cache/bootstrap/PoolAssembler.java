package dev.sm.internal.cache.bootstrap;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;

import dev.sm.cache.CacheCodec;
import dev.sm.continuum.Continuum;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettings.MigrationFence;
import dev.sm.internal.cache.migration.InitialPhaseLoader;
import dev.sm.internal.cache.migration.InitialWeights;
import dev.sm.internal.cache.migration.MigrationContext;
import dev.sm.internal.cache.migration.MigrationDriver;
import dev.sm.internal.cache.migration.MigrationParticipant;
import dev.sm.internal.cache.migration.MigrationSupport;
import dev.sm.internal.cache.migration.Phase;
import dev.sm.internal.cache.node.ConfiguredNodes;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.node.TimeoutDriver;
import dev.sm.internal.cache.pool.CommandDispatcher;
import dev.sm.internal.cache.pool.InFlightLoads;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.replication.ReplicaFactory;
import dev.sm.internal.cache.replication.Replicas;
import dev.sm.internal.cache.topology.MigratingRequest;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.cache.topology.TopologyHistory;
import dev.sm.storage.ConnectionGuard;
import org.jspecify.annotations.Nullable;

/**
 * Factory of pools.
 *
 * @param zone the availability zone of this instance, or {@code null}
 */
record PoolAssembler(TopologyFactory factory, TimeoutDriver deadlines, CacheCodec codec, CacheListener listener,
		Executor loadExecutor, @Nullable String zone) {

	/** The time after its timeout for which an operation may delay a new topology. */
	private static final long PATIENCE = 30_000_000_000L;

	/** Creates a pool that uses the configured weights, without a coordination store. */
	Pool alone(PoolSettings settings) {
		Map<String, Integer> weights = InitialWeights.configured(settings);
		Continuum continuum = this.factory.continuum(settings, weights);
		Topology topology = new Topology(continuum, this.factory.nodes(settings, null), weights);
		boolean replicated = settings.type() == PoolSettings.Type.REPLICATED;
		Pool pool = pool(settings, new TopologyHistory(topology, false),
				replicated ? new ReplicaFactory(settings, topology.nodes(), this.zone) : null);
		Replicas replicas = pool.runner().replicas();
		if (replicas != null) {
			replicas.start();
		}
		return pool;
	}

	/** Creates a pool whose weights and migrations are in the coordination store. */
	Pool shared(PoolSettings settings, InitialPhaseLoader phases, MigrationDriver driver, CoordinationStore store,
			String prefix) {
		// the configured weights must be valid even if the store has other ones
		this.factory.continuum(settings, InitialWeights.configured(settings));
		InitialPhaseLoader.Start start = phases.phase(settings);
		PoolNames names = PoolNames.of(prefix, settings.name());
		MigrationDriver.Guard guard = driver.guard(names);
		List<PoolNode> nodes = this.factory.nodes(settings, guard);
		boolean memory = settings.nodes().stream().anyMatch((node) -> "memory".equals(node.scheme()));
		ConfiguredNodes configured = new ConfiguredNodes(settings, nodes);
		MigrationContext parts = new MigrationContext(settings.name(), names, driver.connections(names), store,
				new TopologyHistory(topology(configured.state(), start.phase().view()),
						settings.migrationFence() == MigrationFence.SCRIPT),
				(view) -> topology(configured.state(), view), configured,
				(node, places) -> TopologyFactory.fingerprint(configured.settings(), node.id(), places),
				memory ? Long.MAX_VALUE / 4 : settings.timeout().toNanos() + PATIENCE);
		Pool pool = pool(settings, parts.topologies(), null);
		pool.configured(configured);
		MigrationSupport tools = driver.tools(names, settings.keyPrefix().getBytes(StandardCharsets.UTF_8),
				settings.migrationRate());
		driver.add(settings.name(),
				new MigrationParticipant(parts, tools, start.phase(), start.revision(), this.listener), guard);
		return pool;
	}

	/** Creates the added nodes. If the pool cannot use them, all of them are closed. */
	List<PoolNode> more(PoolChange change, ConfiguredNodes configured, @Nullable ConnectionGuard guard) {
		this.factory.continuum(change.settings(), InitialWeights.configured(change.settings()));
		return this.factory.nodes(change.settings(), change.added(), configured.nodes().size(), guard);
	}

	private Topology topology(ConfiguredNodes.State configured, Phase.View view) {
		PoolSettings settings = configured.settings();
		List<PoolNode> nodes = configured.nodes();
		Continuum from = this.factory.continuum(settings, view.from());
		Continuum to = view.isMigrating() ? this.factory.continuum(settings, view.to()) : null;
		return new Topology(view.migrationId(), from, to, nodes, view.from().weights(), view.to().weights());
	}

	private Pool pool(PoolSettings settings, TopologyHistory topologies, @Nullable ReplicaFactory replicas) {
		MigratingRequest.Context moving = new MigratingRequest.Context(PoolNames.encode(settings.name()), topologies,
				this.deadlines::later, this.deadlines.clock());
		CommandDispatcher runner = new CommandDispatcher(settings.name(), settings.timeout(), this.deadlines,
				this.listener, moving, replicas);
		return new Pool(settings, topologies, this.codec, runner,
				new InFlightLoads(settings.name(), settings.load(), this.deadlines), this.loadExecutor);
	}

}
