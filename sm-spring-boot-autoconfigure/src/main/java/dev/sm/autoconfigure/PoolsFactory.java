package dev.sm.autoconfigure;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

import dev.sm.autoconfigure.properties.CacheProperties;
import dev.sm.autoconfigure.properties.CoordinationProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.CacheCodec;
import dev.sm.cache.PoolRefresh.Outcome;
import dev.sm.continuum.ContinuumAlgorithm;
import dev.sm.coordination.CoordinationStore;
import dev.sm.event.MigrationPhase;
import dev.sm.internal.cache.CacheListener;
import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.NodeDecorator;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.bootstrap.PoolComponents;
import dev.sm.internal.cache.bootstrap.PoolCoordination;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.command.PlainCodec;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.storage.memory.MemoryNodeFactory;
import dev.sm.storage.NodeFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.thread.Threading;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Factory of the pools, from the properties and the beans of the application.
 */
final class PoolsFactory {

	private static final Logger logger = LoggerFactory.getLogger(PoolsFactory.class);

	private static final String MEMORY_FALLBACK = "Pool 'default' is in the memory of this instance, because no server is configured. "
			+ "Each instance sees its own values. Set 'spring.data.redis.host' or 'sm.cache.pools.default.nodes.n1.url' (to 'memory:' if there is only one instance)";

	private final SmProperties properties;

	private final CoordinationStore store;

	private final ConfigurableApplicationContext context;

	PoolsFactory(SmProperties properties, CoordinationStore store, ConfigurableApplicationContext context) {
		this.properties = properties;
		this.store = store;
		this.context = context;
	}

	/** Whether instances in other JVMs use the same coordination store. */
	private boolean isShared() {
		return !(this.store instanceof LocalCoordinationStore);
	}

	Pools create() {
		CoordinationProperties coordination = this.properties.coordination();
		String participantId = this.context.getBean(OwnershipSettings.class).participantId();
		List<PoolSettings> settings = settings();
		String warning = isMemoryFallback(settings) ? MEMORY_FALLBACK : null;
		if (warning != null) {
			logger.warn(warning);
		}
		return new Pools(settings, warning,
				new PoolCoordination(this.store, coordination.prefix(), isShared(), coordination.startTimeout(),
						this.context.getEnvironment().getProperty("spring.application.name", "application").strip(),
						this.properties.determineService(this.context.getEnvironment()), participantId,
						coordination.sessionTtl()),
				components());
	}

	/** Returns the pools that properties and connection details define. */
	List<PoolSettings> configured(CacheProperties cache) {
		NodeConnectionDetailsResolver details = NodeConnectionDetailsResolver.of(this.context, cache);
		return new PoolSettingsMapper(this.context.getBeanProvider(SslBundles.class), details, isShared()).map();
	}

	private List<PoolSettings> settings() {
		List<PoolSettings> configured = configured(this.properties.cache());
		if (!configured.isEmpty()) {
			return configured;
		}
		Optional<PoolSettings> onServer = all(DefaultPool.class).stream()
			.flatMap((pool) -> pool.settings().stream())
			.findFirst();
		if (onServer.isPresent()) {
			// later, the console may ask for a pool that the application does not use
			if (!this.context.isRunning()) {
				all(DefaultPool.class).forEach(DefaultPool::check);
			}
			return List.of(onServer.get());
		}
		// instances that share a store or a Redis would each have their own pool in
		// memory
		return (isShared() || hasRedis()) ? List.of() : List.of(PoolSettingsMapper.inMemory(DefaultPool.NAME));
	}

	/**
	 * Whether the default pool is in memory, although the application has not asked for
	 * that.
	 */
	private boolean isMemoryFallback(List<PoolSettings> settings) {
		return this.properties.cache().pools().isEmpty()
				&& settings.equals(List.of(PoolSettingsMapper.inMemory(DefaultPool.NAME)));
	}

	private boolean hasRedis() {
		return ClassUtils.isPresent(ServerConnectionFactory.DETAILS, this.context.getClassLoader())
				&& ApplicationRedis.isConfigured(this.context.getBeanFactory(), this.context.getEnvironment());
	}

	private PoolComponents components() {
		List<NodeFactory> nodeFactories = new ArrayList<>(all(NodeFactory.class));
		nodeFactories.add(new MemoryNodeFactory());
		nodeFactories.add(new MissingClientNodeFactory(this.context.getClassLoader()));
		return new PoolComponents(nodeFactories, all(ContinuumAlgorithm.class),
				this.context.getBeanProvider(CacheCodec.class).getIfAvailable(PlainCodec::new),
				listener(all(CacheListener.class)),
				this.context.getBeanProvider(NearCache.Factory.class).getIfAvailable(),
				this.context.getBeanProvider(NodeDecorator.class).getIfAvailable(() -> NodeDecorator.NONE),
				Threads.threadPerTask("sm-load-", Threading.VIRTUAL.isActive(this.context.getEnvironment())),
				this.properties.participant().zone(), System::nanoTime);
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
			public void onStep(String pool, long migration, MigrationPhase step, Map<String, Integer> weights,
					boolean aborted) {
				listeners.forEach((listener) -> listener.onStep(pool, migration, step, weights, aborted));
			}

		};
	}

}
