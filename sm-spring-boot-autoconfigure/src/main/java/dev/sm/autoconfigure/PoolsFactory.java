package dev.sm.autoconfigure;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

import dev.sm.autoconfigure.properties.CoordinationProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.CacheCodec;
import dev.sm.cache.MigrationPhase;
import dev.sm.cache.PoolRefresh.Outcome;
import dev.sm.continuum.ContinuumAlgorithm;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.NodeDecorator;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.bootstrap.PoolsBuilder;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.handler.HandlerExecutors;
import dev.sm.internal.storage.memory.MemoryNodeFactory;
import dev.sm.storage.NodeFactory;

import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.thread.Threading;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.Environment;

/**
 * Factory of the pools. Configured pools are created at once, so that mistakes fail the
 * start. The default pool, and the beans that it needs, are created on first use.
 */
final class PoolsFactory {

	private final SmProperties properties;

	private final CoordinationStore store;

	private final ApplicationContext context;

	private final boolean shared;

	PoolsFactory(SmProperties properties, CoordinationStore store, ApplicationContext context) {
		this.properties = properties;
		this.store = store;
		this.context = context;
		this.shared = !(store instanceof LocalCoordinationStore);
	}

	Pools create() {
		List<PoolSettings> configured = new PoolSettingsMapper(this.context.getBeanProvider(SslBundles.class),
				NodeConnectionDetailsResolver.of(this.context, this.properties.cache()), this.shared)
			.map();
		if (!configured.isEmpty()) {
			return builder(configured).build();
		}
		// instances with a shared store would each have their own pool in memory
		List<String> names = (!this.shared || serverPool().isPresent()) ? List.of(DefaultPool.NAME) : List.of();

		Supplier<PoolsBuilder> builder = () -> builder(
				names.isEmpty() ? List.of() : List.of(serverPool().orElseGet(DefaultPool::inMemory)));
		return Pools.lazy(names, builder);
	}

	/** The default pool on a server that the application has anyway. */
	private Optional<PoolSettings> serverPool() {
		return all(DefaultPool.class).stream().flatMap((pool) -> pool.settings().stream()).findFirst();
	}

	private PoolsBuilder builder(List<PoolSettings> pools) {
		CoordinationProperties coordination = this.properties.coordination();
		Environment environment = this.context.getEnvironment();
		return Pools.builder()
			.pools(pools)

			.nodeFactories(all(NodeFactory.class))
			.nodeFactories(
					List.of(new MemoryNodeFactory(), new MissingClientNodeFactory(this.context.getClassLoader())))
			.algorithms(all(ContinuumAlgorithm.class))
			.codec(this.context.getBeanProvider(CacheCodec.class).getIfAvailable())
			.listener(listener(all(CacheListener.class)))
			.near(this.context.getBeanProvider(NearCache.Factory.class).getIfAvailable())
			.decorator(this.context.getBeanProvider(NodeDecorator.class).getIfAvailable(() -> NodeDecorator.NONE))
			.coordinationStore(this.store, coordination.prefix(), coordination.startTimeout())
			.sharedStore(this.shared)
			.participant(Identity.participantId(this.properties.participant().id(), environment),
					coordination.sessionTtl())
			.zone(this.properties.participant().zone())
			.loadExecutor(HandlerExecutors.create("sm-load-", Threading.VIRTUAL.isActive(environment)));
	}

	private <T> List<T> all(Class<T> type) {
		return this.context.getBeanProvider(type).orderedStream().toList();
	}

	private static CacheListener listener(List<CacheListener> listeners) {
		if (listeners.size() < 2) {
			return listeners.isEmpty() ? CacheListener.NONE : listeners.get(0);
		}
		return new CacheListener() {

			@Override
			public void onCommand(String pool, String node, String operation, Outcome outcome, long nanos) {
				listeners.forEach((listener) -> listener.onCommand(pool, node, operation, outcome, nanos));
			}

			@Override
			public void onEvent(String pool, String node, Event event) {
				listeners.forEach((listener) -> listener.onEvent(pool, node, event));
			}

			@Override
			public void onStep(String pool, long migration, MigrationPhase step, Map<String, Integer> weights) {
				listeners.forEach((listener) -> listener.onStep(pool, migration, step, weights));
			}

		};
	}

}
