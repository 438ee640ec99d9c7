package dev.sm.autoconfigure.cache;

import java.util.List;
import java.util.Map;
import java.util.Optional;

import dev.sm.autoconfigure.properties.CoordinationProperties;
import dev.sm.autoconfigure.properties.Identity;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheListener;
import dev.sm.cache.NearCache;
import dev.sm.cache.NodeDecorator;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.PoolRefresh;
import dev.sm.cache.PoolRefresh.Outcome;
import dev.sm.cache.PoolSettings;
import dev.sm.cache.PrefixRules;
import dev.sm.cache.PrefixTemplate;
import dev.sm.cache.ShardedTemplates;
import dev.sm.cache.bootstrap.Pools;
import dev.sm.continuum.ContinuumAlgorithm;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.local.LocalCoordinationStore;
import dev.sm.handler.HandlerExecutors;
import dev.sm.storage.NodeFactory;
import dev.sm.storage.memory.MemoryNodeFactory;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.thread.Threading;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/** Configuration of the pools of the sharded cache. */
@Configuration(proxyBeanMethods = false)
@Import(ShardedTemplateRegistrar.class)
class CacheConfiguration {

	@Bean(destroyMethod = "close")
	@ConditionalOnMissingBean(ShardedTemplates.class)
	Pools shardedTemplates(SmProperties properties, CoordinationStore coordinationStore,
			ObjectProvider<SslBundles> sslBundles, ObjectProvider<DefaultPool> unconfigured,
			ObjectProvider<NodeFactory> factories, ObjectProvider<ContinuumAlgorithm> algorithms,
			ObjectProvider<CacheCodec> codec, ObjectProvider<CacheListener> listeners,
			ObjectProvider<NearCache.Factory> near, ObjectProvider<NodeDecorator> decorator,
			ApplicationContext context) {
		boolean shared = !(coordinationStore instanceof LocalCoordinationStore);
		CoordinationProperties coordination = properties.coordination();
		List<PoolSettings> pools = new PoolSettingsMapper(sslBundles,
				NodeConnectionDetailsResolver.of(context, properties.cache()), shared)
			.map();
		// it was not configured, so it is created only when it is used
		boolean unasked = pools.isEmpty();
		if (unasked) {
			unconfigured.orderedStream()
				.flatMap((pool) -> pool.settings().stream())
				.findFirst()
				.or(() -> shared ? Optional.empty() : Optional.of(DefaultPool.inMemory()))
				.ifPresent(pools::add);
		}
		PrefixRules rules = PrefixRulesMapper.map(properties.cache().prefixes(),
				pools.stream().map(PoolSettings::name).toList());
		return Pools.builder()
			.pools(pools)
			.lazy(unasked && rules == null)
			.rules(rules)
			.nodeFactories(factories.orderedStream().toList())
			.nodeFactories(List.of(new MemoryNodeFactory(), new MissingClientNodeFactory(context.getClassLoader())))
			.algorithms(algorithms.orderedStream().toList())
			.codec(codec.getIfAvailable())
			.listener(listener(listeners.orderedStream().toList()))
			.near(near.getIfAvailable())
			.decorator(decorator.getIfAvailable(() -> NodeDecorator.NONE))
			.coordinationStore(coordinationStore, coordination.prefix(), coordination.startTimeout())
			.sharedStore(shared)
			.participant(Identity.participantId(properties.participant().id(), context.getEnvironment()),
					coordination.sessionTtl())
			.zone(properties.participant().zone())
			.loadExecutor(HandlerExecutors.create("sm-load-", Threading.VIRTUAL.isActive(context.getEnvironment())))
			.build();
	}

	@Bean
	@ConditionalOnSingleCandidate(Pools.class)
	@ConditionalOnMissingBean
	PoolMigrations poolMigrations(Pools shardedTemplates) {
		return shardedTemplates.migrations();
	}

	@Bean
	@Lazy
	@ConditionalOnSingleCandidate(Pools.class)
	@ConditionalOnMissingBean
	PoolRefresh poolRefresh(Pools pools, ApplicationContext context, CoordinationStore store) {
		return new ConfiguredPoolRefresh(pools, context, !(store instanceof LocalCoordinationStore));
	}

	/**
	 * A fallback bean, because an unqualified injection gets the template of one pool
	 * first.
	 */
	@Bean
	@Fallback
	@Conditional(OnPrefixRulesCondition.class)
	@ConditionalOnSingleCandidate(Pools.class)
	@ConditionalOnMissingBean
	PrefixTemplate prefixTemplate(Pools pools) {
		return pools.byPrefix().orElseThrow();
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
			public void onStep(String pool, long migration, String step, Map<String, Integer> weights) {
				listeners.forEach((listener) -> listener.onStep(pool, migration, step, weights));
			}

		};
	}

}
