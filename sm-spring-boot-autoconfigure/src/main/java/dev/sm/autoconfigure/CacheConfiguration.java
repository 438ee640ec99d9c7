package dev.sm.autoconfigure;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.PoolRefresh;
import dev.sm.cache.ShardedTemplates;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.cache.near.CaffeineNearCaching;

import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/**
 * Configuration of the pools of the sharded cache. Their beans are lazy, so that an
 * application that neither configures nor injects a pool opens no connection. The
 * template of a configured pool is not, so mistakes in its properties fail the start.
 */
@Configuration(proxyBeanMethods = false)
@Import(ShardedTemplateRegistrar.class)
class CacheConfiguration {

	@Bean
	@Lazy
	@ConditionalOnMissingBean(ShardedTemplates.class)
	@DependsOn(StartChecks.BEAN) // before the pools wait for the store
	Pools smShardedTemplates(SmProperties properties, CoordinationStore store, ConfigurableApplicationContext context) {
		Pools pools = new PoolsFactory(properties, store, context).create();
		if (context.isRunning()) {
			// an operation follows immediately, and loading the client must not use up
			// its timeout
			pools.awaitWarmUp();
		}
		return pools;
	}

	@Bean
	@Lazy
	@ConditionalOnSingleCandidate(Pools.class)
	@ConditionalOnMissingBean
	PoolMigrations smPoolMigrations(Pools pools) {
		return pools.migrations();
	}

	@Bean
	@Lazy
	@ConditionalOnSingleCandidate(Pools.class)
	@ConditionalOnMissingBean
	PoolRefresh smPoolRefresh(Pools pools, SmProperties properties, CoordinationStore store,
			ConfigurableApplicationContext context) {
		return new ConfiguredPoolRefresh(pools, new PoolsFactory(properties, store, context), context.getEnvironment());
	}

	/** Configuration of near caches. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(name = "com.github.benmanes.caffeine.cache.Caffeine")
	static class NearCacheConfiguration {

		@Bean
		@ConditionalOnMissingBean
		NearCache.Factory smNearCaching() {
			return CaffeineNearCaching::new;
		}

	}

}
