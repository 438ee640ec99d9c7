package dev.sm.autoconfigure;

import java.util.Map;

import dev.sm.internal.start.StartFailureException;

import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;

/**
 * Registrar without beans, which makes Boot choose its Redis cache, or fails the start if
 * Boot cannot. It runs just before Boot evaluates the conditions of its kinds of cache.
 */
final class CacheTypeRegistrar implements ImportBeanDefinitionRegistrar {

	static final String TYPE = "spring.cache.type";

	private static final String CONNECTION_FACTORY = "org.springframework.data.redis.connection.RedisConnectionFactory";

	private final ListableBeanFactory beans;

	private final ConfigurableEnvironment environment;

	private final ClassLoader classLoader;

	CacheTypeRegistrar(BeanFactory beans, Environment environment, ClassLoader classLoader) {
		this.beans = (ListableBeanFactory) beans;
		this.environment = (ConfigurableEnvironment) environment;
		this.classLoader = classLoader;
	}

	@Override
	public void registerBeanDefinitions(AnnotationMetadata importing, BeanDefinitionRegistry registry) {
		requireStarter("cache", "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration");
		requireStarter("data-redis", "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration");
		if (!hasBean(CacheAspectSupport.class) && !hasBean(CacheManager.class)) {
			throw failure("caching is not enabled", "Add @EnableCaching to a configuration class");
		}
		String type = Binder.get(this.environment).bind(TYPE, String.class).orElseGet(() -> "").trim();
		if (type.matches("(?i)|redis") && !hasBean(CacheManager.class)
				&& !hasBean(ClassUtils.resolveClassName(CONNECTION_FACTORY, this.classLoader))) {
			throw failure("Spring Boot creates no RedisCacheManager without a RedisConnectionFactory bean",
					"Do not exclude DataRedisAutoConfiguration, whose factory connects only if it is used");
		}
		if (type.isEmpty()) {
			// Boot would prefer JCache, Hazelcast and others
			this.environment.getPropertySources().addFirst(new MapPropertySource("smCacheType", Map.of(TYPE, "redis")));
		}
		else if (!type.matches("(?i)redis|none")) {
			throw failure("'" + TYPE + "' is '" + type + "'", "Remove '" + TYPE + "'");
		}
	}

	private void requireStarter(String name, String className) {
		if (!ClassUtils.isPresent(className, this.classLoader)) {
			throw failure("spring-boot-starter-" + name + " is missing",
					"Add org.springframework.boot:spring-boot-starter-" + name + " to the dependencies");
		}
	}

	private boolean hasBean(Class<?> type) {
		return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(this.beans, type, true, false).length > 0;
	}

	static StartFailureException failure(String reason, String action) {
		String enabled = SmSpringCacheAutoConfiguration.ENABLED;
		return new StartFailureException("'" + enabled + "' puts Spring's caches on a pool, but " + reason + ".",
				action + ", or set '" + enabled + "' to false.");
	}

}
