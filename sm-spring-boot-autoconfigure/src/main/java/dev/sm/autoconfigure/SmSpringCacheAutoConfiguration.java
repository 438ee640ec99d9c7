package dev.sm.autoconfigure;

import java.util.List;
import java.util.stream.Stream;

import dev.sm.autoconfigure.properties.CacheProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.cache.CacheCodec;
import dev.sm.cache.ShardedTemplates;
import dev.sm.internal.cache.json.JsonCacheCodec;
import dev.sm.internal.cache.spring.ShardedCacheManager;
import io.micrometer.core.instrument.MeterRegistry;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.cache.metrics.CacheMeterBinderProvider;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.cache.transaction.AbstractTransactionSupportingCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.StringUtils;

/**
 * Auto-configuration of Spring's cache abstraction on pools, for applications that
 * configure it. All others keep the caches that Boot provides. Like Boot's own, it needs
 * {@code @EnableCaching} and backs off from an application's cache manager.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class,
		beforeName = { "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration",
				"org.springframework.boot.cache.autoconfigure.metrics.CacheMetricsAutoConfiguration" })
@ConditionalOnClass({ CacheManager.class, CacheAspectSupport.class, AbstractTransactionSupportingCacheManager.class,
		JsonMapper.class })
@ConditionalOnBean({ SmProperties.class, ShardedTemplates.class, CacheAspectSupport.class })
@ConditionalOnMissingBean(value = CacheManager.class, name = "cacheResolver")
@Conditional(SmSpringCacheAutoConfiguration.OnWantedCondition.class)
public final class SmSpringCacheAutoConfiguration {

	@Bean
	ShardedCacheManager cacheManager(SmProperties properties, ShardedTemplates templates,
			ObjectProvider<JsonMapper> mapper, BeanFactory beanFactory, Environment environment) {
		CacheProperties cache = properties.cache();
		List<String> own = AutoConfigurationPackages.has(beanFactory) ? AutoConfigurationPackages.get(beanFactory)
				: List.of();
		CacheCodec codec = JsonCacheCodec.typed(mapper.getIfAvailable(() -> JsonMapper.builder().build()),
				Stream.concat(own.stream(), cache.spring().trustedPackages().stream()).toList());
		return new SpringCaches(cache, templates, environment).manager(codec);
	}

	/** Configuration of the caches' metrics, if Boot binds cache metrics. */
	@Configuration(proxyBeanMethods = false)
	@ConditionalOnClass({ MeterRegistry.class, CacheMeterBinderProvider.class })
	static class Meters {

		@Bean
		@ConditionalOnMissingBean
		ShardedCacheMeters.Provider shardedCacheMeterBinderProvider() {
			return new ShardedCacheMeters.Provider();
		}

	}

	/**
	 * Condition that the application configures caches on pools, and no other kind of
	 * cache.
	 */
	static final class OnWantedCondition extends SpringBootCondition {

		private static final String TYPE = "spring.cache.type";

		@Override
		public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
			ConditionMessage.Builder message = ConditionMessage.forCondition("Caches on pools");
			if (StringUtils.hasText(context.getEnvironment().getProperty(TYPE))) {
				return ConditionOutcome.noMatch(message.because("'" + TYPE + "' is set"));
			}
			Binder binder = Binder.get(context.getEnvironment());
			boolean wanted = binder.bind("sm.cache.spring.enabled", Boolean.class)
				.orElseGet(() -> Stream.of("sm.cache.spring", "sm.cache.caches")
					.anyMatch((name) -> binder.bind(name, Bindable.mapOf(String.class, Object.class)).isBound()));
			return new ConditionOutcome(wanted,
					message.because("they are " + (wanted ? "" : "not ") + "configured below 'sm.cache'"));
		}

	}

}
