package dev.sm.autoconfigure.operations;

import java.util.Map;
import java.util.Objects;

import dev.sm.internal.storage.redis.ApplicationRedis;

import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.ConfigurationCondition;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Condition that pools have Redis nodes, and the application has configured no other
 * Redis.
 */
public final class OnRedisNodesOnlyCondition extends SpringBootCondition implements ConfigurationCondition {

	@Override
	public ConfigurationPhase getConfigurationPhase() {
		return ConfigurationPhase.REGISTER_BEAN;
	}

	@Override
	public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
		Environment environment = context.getEnvironment();
		boolean nodes = Binder.get(environment)
			.bind("sm.cache.pools", Bindable.mapOf(String.class, String.class))
			.orElse(Map.of())
			.entrySet()
			.stream()
			.anyMatch((entry) -> entry.getKey().endsWith(".url") && entry.getValue().trim().startsWith("redis"));
		boolean other = "redis".equalsIgnoreCase(environment.getProperty("sm.coordination.type"))
				|| ApplicationRedis.isConfigured(Objects.requireNonNull(context.getBeanFactory()), environment);
		return new ConditionOutcome(nodes && !other,
				ConditionMessage.forCondition("Redis nodes only")
					.because("pools have " + (nodes ? "" : "no ") + "Redis nodes, and the application has "
							+ (other ? "another" : "no other") + " Redis"));
	}

}
