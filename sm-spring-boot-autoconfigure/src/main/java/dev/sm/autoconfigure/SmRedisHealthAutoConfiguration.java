package dev.sm.autoconfigure;

import java.util.Map;
import java.util.Objects;

import dev.sm.autoconfigure.properties.CoordinationType;
import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.autoconfigure.properties.SmProperties;

import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.data.redis.health.DataRedisHealthIndicator;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.ConfigurationCondition;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Auto-configuration that replaces Boot's health check of a Redis on localhost, if the
 * application has Spring Data Redis only for pools.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class,
		afterName = "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration",
		beforeName = {
				"org.springframework.boot.data.redis.autoconfigure.health.DataRedisHealthContributorAutoConfiguration",
				"org.springframework.boot.data.redis.autoconfigure.health.DataRedisReactiveHealthContributorAutoConfiguration" })
@ConditionalOnClass({ HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class,
		DataRedisHealthIndicator.class })
@ConditionalOnBean(SmProperties.class)
@Conditional(SmRedisHealthAutoConfiguration.OnRedisNodesOnlyCondition.class)
public final class SmRedisHealthAutoConfiguration {

	@Bean
	@ConditionalOnEnabledHealthIndicator("redis")
	@ConditionalOnMissingBean(name = { "redisHealthIndicator", "redisHealthContributor" })
	HealthIndicator redisHealthContributor() {
		return () -> Health.unknown()
			.withDetail("reason", "nothing below 'spring.data.redis' is configured; for the nodes of pools see smCache")
			.build();
	}

	/**
	 * Condition that pools have Redis nodes or keep Spring's caches, and the application
	 * has configured no other Redis.
	 */
	static final class OnRedisNodesOnlyCondition extends SpringBootCondition implements ConfigurationCondition {

		@Override
		public ConfigurationPhase getConfigurationPhase() {
			return ConfigurationPhase.REGISTER_BEAN;
		}

		@Override
		public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
			Environment environment = context.getEnvironment();
			boolean pools = SmSpringCacheAutoConfiguration.isEnabled(environment) || Binder.get(environment)
				.bind("sm.cache.pools", Bindable.mapOf(String.class, String.class))
				.orElse(Map.of())
				.entrySet()
				.stream()
				.anyMatch((entry) -> entry.getKey().endsWith(".url") && entry.getValue().trim().startsWith("redis"));
			boolean other = SettingsBinder.get(environment)
				.bind("sm.coordination.type", CoordinationType.class)
				.orElse(null) == CoordinationType.REDIS
					|| ApplicationRedis.isConfigured(Objects.requireNonNull(context.getBeanFactory()), environment);
			String need = pools ? "pools need Spring Data Redis" : "pools do not need Spring Data Redis";
			String has = other ? "the application has another Redis" : "the application has no other Redis";
			return new ConditionOutcome(pools && !other,
					ConditionMessage.forCondition("Redis nodes only").because(need + ", and " + has));
		}

	}

}
