package dev.sm.autoconfigure;

import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.ShardedTemplates;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.cache.autoconfigure.RedisCacheManagerBuilderCustomizer;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Fallback;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.data.redis.cache.RedisCacheWriter;

/**
 * Auto-configuration that puts Spring Boot's {@code RedisCacheManager} on pools, for
 * applications that ask for it. An application with a cache manager of its own builds it
 * from the {@code RedisCacheWriter} bean.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class,
		afterName = "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration",
		beforeName = "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration")
@ConditionalOnBean(SmProperties.class)
@Conditional(SmSpringCacheAutoConfiguration.OnEnabledCondition.class)
@Import(CacheTypeRegistrar.class)
public final class SmSpringCacheAutoConfiguration {

	static final String ENABLED = "sm.cache.spring.enabled";

	static boolean isEnabled(Environment environment) {
		Binder binder = SettingsBinder.get(environment);
		return binder.bind(ENABLED, Boolean.class)
			.orElseGet(() -> binder.bind("sm.cache.spring.pool", String.class).isBound()
					|| binder.bind("sm.cache.caches", Bindable.mapOf(String.class, Object.class)).isBound());
	}

	/**
	 * Configuration of the writer. Without its classes, the registrar fails the start.
	 */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ RedisCacheWriter.class, RedisCacheManagerBuilderCustomizer.class })
	static class WriterConfiguration {

		@Bean
		PoolCacheCustomizer smPoolCacheCustomizer(SmProperties properties, @Lazy ShardedTemplates templates,
				ConfigurableListableBeanFactory beans) {
			return new PoolCacheCustomizer(properties.cache(), templates, beans);
		}

		@Bean
		@Lazy
		@Fallback
		RedisCacheWriter smPoolCacheWriter(PoolCacheCustomizer customizer) {
			return customizer.writerForApplication();
		}

	}

	/** Condition that the application asks for caches on pools. */
	static final class OnEnabledCondition extends SpringBootCondition {

		@Override
		public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
			boolean enabled = isEnabled(context.getEnvironment());
			return new ConditionOutcome(enabled, ConditionMessage.forCondition("Caches on pools")
				.because("they are " + (enabled ? "" : "not ") + "enabled below 'sm.cache'"));
		}

	}

}
