package dev.sm.autoconfigure;

import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.PoolMigrations;
import dev.sm.cache.PoolRefresh;
import dev.sm.cache.ShardedTemplates;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.cache.bootstrap.Pools;
import dev.sm.internal.coordination.local.LocalCoordinationStore;

import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;

/** Configuration of the pools of the sharded cache. */
@Configuration(proxyBeanMethods = false)
@Import(ShardedTemplateRegistrar.class)
class CacheConfiguration {

	@Bean(destroyMethod = "close")
	@ConditionalOnMissingBean(ShardedTemplates.class)
	Pools shardedTemplates(SmProperties properties, CoordinationStore coordinationStore, ApplicationContext context) {
		return new PoolsFactory(properties, coordinationStore, context).create();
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

}
