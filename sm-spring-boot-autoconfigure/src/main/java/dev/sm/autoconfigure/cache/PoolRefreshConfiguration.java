package dev.sm.autoconfigure.cache;

import java.util.LinkedHashMap;
import java.util.Map;

import dev.sm.autoconfigure.properties.CacheProperties;
import dev.sm.autoconfigure.properties.PoolPropertyChecks;
import dev.sm.cache.PoolRefresh;
import dev.sm.cache.PoolRefresh.Outcome;
import dev.sm.cache.bootstrap.Pools;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.local.LocalCoordinationStore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/**
 * Configuration that reloads the settings of pools on request, or when Spring Cloud
 * reports a change.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnSingleCandidate(Pools.class)
public class PoolRefreshConfiguration {

	private static final Logger logger = LoggerFactory.getLogger(PoolRefresh.class);

	@Bean
	@Lazy
	@ConditionalOnMissingBean
	PoolRefresh poolRefresh(Pools pools, ApplicationContext context, CoordinationStore store,
			ObjectProvider<SslBundles> sslBundles) {
		boolean shared = !(store instanceof LocalCoordinationStore);
		return () -> {
			CacheProperties cache = bound(context.getEnvironment());
			pools.refresh(PrefixRulesMapper.map(cache.prefixes(), pools.names()));
			if (cache.pools().isEmpty()) {
				return unconfigured(pools);
			}
			return pools.refresh(
					new PoolSettingsMapper(sslBundles, NodeConnectionDetailsResolver.of(context, cache), shared).map());
		};
	}

	/**
	 * The default pool has no configuration, so a refresh does not change it.
	 */
	private static Map<String, Outcome> unconfigured(Pools pools) {
		Map<String, Outcome> outcomes = new LinkedHashMap<>();
		pools.names().forEach((name) -> outcomes.put(name, new Outcome(PoolRefresh.Result.UNCHANGED, null)));
		return outcomes;
	}

	/** Binds and checks the properties as during the start. */
	private static CacheProperties bound(Environment environment) {
		CacheProperties cache = Binder.get(environment).bindOrCreate("sm.cache", Bindable.of(CacheProperties.class));
		PoolPropertyChecks.check(cache);
		return cache;
	}

	/**
	 * Configuration for Spring Cloud, which reports the names of the changed properties.
	 */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass(EnvironmentChangeEvent.class)
	static class SpringCloud {

		@Bean
		ApplicationListener<EnvironmentChangeEvent> poolRefreshListener(PoolRefresh refresh) {
			return (event) -> {
				if (event.getKeys().stream().anyMatch(SpringCloud::concerns)) {
					refresh(refresh);
				}
			};
		}

		private static boolean concerns(String key) {
			return key.startsWith(PoolPropertyChecks.PREFIX) || key.startsWith(PrefixRulesMapper.PREFIX);
		}

		/**
		 * Refreshes the pools. This must not fail, because a Spring Cloud refresh may
		 * concern other beans too.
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
				logger.error(
						"The changed configuration of pools is invalid. The pools keep their current configuration",
						ex);
			}
		}

	}

}
