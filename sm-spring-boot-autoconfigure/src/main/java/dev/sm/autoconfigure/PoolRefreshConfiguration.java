package dev.sm.autoconfigure;

import dev.sm.cache.PoolRefresh;
import dev.sm.internal.cache.bootstrap.Pools;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Configuration that reloads the settings of pools when Spring Cloud reports a change.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(EnvironmentChangeEvent.class)
@ConditionalOnSingleCandidate(Pools.class)
class PoolRefreshConfiguration {

	private static final Logger logger = LoggerFactory.getLogger(PoolRefresh.class);

	@Bean
	ApplicationListener<EnvironmentChangeEvent> smPoolRefreshListener(ObjectProvider<PoolRefresh> refresh) {
		return (event) -> {
			if (event.getKeys().stream().anyMatch((key) -> key.startsWith(PoolSettingsMapper.PREFIX))) {
				refresh(refresh.getObject());
			}
		};
	}

	/**
	 * Refreshes the pools. This must not fail, because a Spring Cloud refresh may concern
	 * other beans too.
	 */
	private static void refresh(PoolRefresh refresh) {
		try {
			refresh.refresh().forEach((pool, outcome) -> {
				if (outcome.result() == PoolRefresh.Result.MIGRATING) {
					logger.info("Pool '{}' migrates to its configured weights", pool);
				}
			});
		}
		catch (RuntimeException ex) {
			logger.error("The changed configuration of pools is invalid. The pools keep their current configuration",
					ex);
		}
	}

}
