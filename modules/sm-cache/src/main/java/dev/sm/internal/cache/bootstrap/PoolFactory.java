package dev.sm.internal.cache.bootstrap;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumAlgorithms;
import dev.sm.internal.cache.FailoverSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettings.MigrationFence;
import dev.sm.internal.cache.migration.InitialPhaseLoader;
import dev.sm.internal.cache.migration.InitialWeights;
import dev.sm.internal.cache.migration.MigrationContext;
import dev.sm.internal.cache.migration.MigrationParticipant;
import dev.sm.internal.cache.migration.MigrationRuntime;
import dev.sm.internal.cache.migration.MigrationSupport;
import dev.sm.internal.cache.migration.Phase;
import dev.sm.internal.cache.node.ConfiguredNodes;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.node.PoolTimer;
import dev.sm.internal.cache.pool.CommandDispatcher;
import dev.sm.internal.cache.pool.FailoverPool;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.replication.Redundancy;
import dev.sm.internal.cache.replication.ReplicaContext;
import dev.sm.internal.cache.replication.Replicas;
import dev.sm.internal.cache.topology.KeyEncoder;
import dev.sm.internal.cache.topology.MigratingRequest;
import dev.sm.internal.cache.topology.MigrationHooks;
import dev.sm.internal.cache.topology.NestedPools;
import dev.sm.internal.cache.topology.PoolNames;
import dev.sm.internal.cache.topology.RecordContent;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.cache.topology.TopologyHistory;
import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeRecord;
import org.jspecify.annotations.Nullable;

/**
 * Assembles a {@link Pool} from its nodes, topology and dispatcher, on the thread that
 * starts the application. It also creates the nodes that a refresh adds.
 */
final class PoolFactory {

	/**
	 * How long the controller waits for an instance to confirm a phase, in addition to
	 * the timeout of that instance's operations.
	 */
	private static final Duration CONFIRMATION_GRACE = Duration.ofSeconds(30);

	private final PoolCoordination coordination;

	private final PoolComponents components;

	private final PoolTimer timer;

	private final MigrationRuntime runtime;

	private final PoolNodeFactory nodes;

	private final ContinuumFactory continua;

	private final InitialPhaseLoader phases;

	private final Map<String, PoolInstances> instances = new ConcurrentHashMap<>();

	PoolFactory(PoolCoordination coordination, PoolComponents components, PoolTimer timer, MigrationRuntime runtime) {
		this.coordination = coordination;
		this.components = components;
		this.timer = timer;
		this.runtime = runtime;
		this.nodes = new PoolNodeFactory(components);
		this.continua = new ContinuumFactory(new ContinuumAlgorithms(components.algorithms()));
		this.phases = new InitialPhaseLoader(coordination.store(), coordination.prefix(), coordination.startTimeout(),
				coordination.shared() ? coordination.application() : null);
	}

	ContinuumFactory continua() {
		return this.continua;
	}

	/** Returns the instances of a pool that this factory has created. */
	PoolInstances instances(String pool) {
		return Objects.requireNonNull(this.instances.get(pool));
	}

	/**
	 * Creates a pool.
	 * @param existing the pools created so far, which must include this pool's failover
	 * pool
	 */
	Pool create(PoolSettings settings, Map<String, Pool> existing) {
		PoolInstances instances = new PoolInstances(settings, this.coordination);
		this.instances.put(settings.name(), instances);
		if (this.coordination.shared()) {
			instances.check();
			this.runtime.addListener(instances);
		}
		return (settings.type() == PoolSettings.Type.REPLICATED) ? replicated(settings) : sharded(settings, existing);
	}

	/**
	 * Creates a replicated pool. Every node has every key, so the pool takes no part in
	 * migrations.
	 */
	private Pool replicated(PoolSettings settings) {
		Map<String, Integer> weights = InitialWeights.configured(settings);
		Continuum continuum = this.continua.continuum(settings, weights);
		Topology topology = new Topology(continuum, this.nodes.create(settings, settings.nodes(), 0, null), weights);
		// The record only announces the key prefix, so that other pools on these nodes do
		// not take this pool's keys for their own.
		NodeRecord record = new NodeRecord(0, NodeRecord.Stage.PREP,
				new RecordContent("", settings.placement().keyPrefix(), "").format());
		topology.nodes()
			.forEach((node) -> node.send(new MigrationCommand.RaiseRecord(PoolNames.onNodes(settings), record), null));
		return pool(new ConfiguredNodes(settings, topology.nodes()), new TopologyHistory(topology, false),
				MigrationHooks.NONE, NestedPools.NONE,
				(context) -> new Replicas(context, topology.nodes(), this.components.zone(), context::hints));
	}

	/** Creates a sharded pool, which takes its weights from the coordination store. */
	private Pool sharded(PoolSettings settings, Map<String, Pool> existing) {
		// Building the continuum validates the configured weights. They must be valid
		// even if the stored ones are used.
		this.continua.continuum(settings, InitialWeights.configured(settings));
		PoolNames names = PoolNames.of(this.coordination.prefix(), settings);
		MigrationRuntime.Guard guard = this.runtime.guard(names);
		List<PoolNode> nodes = this.nodes.create(settings, settings.nodes(), 0, guard);
		try {
			FailoverSettings failover = settings.failover();
			return sharded(settings, names, guard, nodes, (failover != null) ? (context) -> new FailoverPool(context,
					nodes, Objects.requireNonNull(existing.get(failover.pool())), failover.ttl()) : null);
		}
		catch (RuntimeException ex) {
			nodes.forEach(PoolNode::close);
			throw ex;
		}
	}

	private Pool sharded(PoolSettings settings, PoolNames names, MigrationRuntime.Guard guard, List<PoolNode> nodes,
			@Nullable Function<ReplicaContext, Redundancy> failover) {
		InitialPhaseLoader.Start start = this.phases.load(settings, nodes, guard);
		// Memory nodes have no connections that could be closed to fence off a slow
		// instance. So a migration waits for every confirmation, without a timeout.
		boolean memory = settings.nodes().stream().anyMatch((node) -> "memory".equals(node.scheme()));
		ConfiguredNodes configured = new ConfiguredNodes(settings, nodes);
		MigrationContext context = new MigrationContext(settings.name(), this.coordination.participantId(), names,
				this.runtime.connections(names), this.coordination.store(),
				new TopologyHistory(topology(configured.state(), start.phase().view()),
						settings.migration().fence() == MigrationFence.SCRIPT),
				(view) -> topology(configured.state(), view), configured,
				memory ? Long.MAX_VALUE / 4 : settings.timeout().toNanos() + CONFIRMATION_GRACE.toNanos(),
				this.coordination.sessionTtl().toNanos() / 2, instances(settings.name())::checkAddressesAsync);
		MigrationSupport support = this.runtime.support(names,
				settings.placement().keyPrefix().getBytes(StandardCharsets.UTF_8), settings.migration().rate(),
				settings.timeout());
		MigrationParticipant participant = new MigrationParticipant(context, support, start.phase(), start.revision(),
				this.components.listener());
		this.runtime.add(settings.name(), participant, guard);
		return pool(configured, context.topologies(), participant, start.nested(), failover);
	}

	/** Creates the added nodes. If the pool cannot use them, all of them are closed. */
	List<PoolNode> addedNodes(PoolChange change, ConfiguredNodes configured, @Nullable ConnectionGuard guard) {
		this.continua.continuum(change.settings(), InitialWeights.configured(change.settings()));
		return this.nodes.create(change.settings(), change.added(), configured.nodes().size(), guard);
	}

	private Topology topology(ConfiguredNodes.State configured, Phase.View view) {
		PoolSettings settings = configured.settings();
		List<PoolNode> nodes = configured.nodes();
		Continuum from = this.continua.continuum(settings, view.from());
		Continuum to = view.isMigrating() ? this.continua.continuum(settings, view.to()) : null;
		return new Topology(view.migrationId(), from, to, nodes, view.from().weights(), view.to().weights());
	}

	private Pool pool(ConfiguredNodes configured, TopologyHistory topologies, MigrationHooks hooks, NestedPools nested,
			@Nullable Function<ReplicaContext, Redundancy> redundancy) {
		PoolSettings settings = configured.settings();
		MigratingRequest.Context moving = new MigratingRequest.Context(PoolNames.onNodes(settings), topologies, hooks,
				this.timer.later(), this.timer.clock());
		CommandDispatcher dispatcher = new CommandDispatcher(settings, this.timer, this.components.listener(), moving,
				redundancy);
		return new Pool(configured, topologies, new KeyEncoder(settings.placement().keyPrefix(), nested),
				this.components.codec(), dispatcher, this.components.loadExecutor(),
				this.nodes.nearCache(settings.name()));
	}

}
