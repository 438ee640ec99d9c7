package dev.sm.autoconfigure;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.cache.ShardedRedisConnectionFactory;

import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Check for a Redis that the application has configured. Boot's default connection to
 * localhost does not count.
 */
final class ApplicationRedis {

	private static final String BOOT = DataRedisConnectionDetails.class.getPackageName() + ".";

	private static final List<String> CONNECTION_PROPERTIES = List.of("host", "port", "url", "database", "password",
			"sentinel", "cluster", "masterreplica");

	private ApplicationRedis() {
	}

	/** Looks at properties and bean definitions, and creates no bean. */
	static boolean isConfigured(ConfigurableListableBeanFactory beans, Environment environment) {
		return hasProperties(environment) || isConfiguredInCode(beans);
	}

	/** Leaves out a connection factory on a cache pool, which is no server of its own. */
	static boolean hasServer(ConfigurableListableBeanFactory beans, Environment environment) {
		return hasProperties(environment) || defined(beans, DataRedisConnectionDetails.class).findAny().isPresent()
				|| defined(beans, RedisConnectionFactory.class)
					.anyMatch((name) -> !beans.isTypeMatch(name, ShardedRedisConnectionFactory.class));
	}

	private static boolean hasProperties(Environment environment) {
		Map<String, String> properties = Binder.get(environment)
			.bind("spring.data.redis", Bindable.mapOf(String.class, String.class))
			.orElse(Map.of());
		return properties.keySet().stream().anyMatch((key) -> CONNECTION_PROPERTIES.contains(key.split("\\.", 2)[0]));
	}

	/**
	 * Whether the application has connection details or a connection factory of its own.
	 */
	static boolean isConfiguredInCode(ConfigurableListableBeanFactory beans) {
		return Stream.of(DataRedisConnectionDetails.class, RedisConnectionFactory.class)
			.anyMatch((type) -> defined(beans, type).findAny().isPresent());
	}

	private static Stream<String> defined(ConfigurableListableBeanFactory beans, Class<?> type) {
		return Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false))
			.filter((name) -> !isDefinedByBoot(beans, name));
	}

	private static boolean isDefinedByBoot(ConfigurableListableBeanFactory beans, String name) {
		if (!beans.containsBeanDefinition(name)) {
			return false;
		}
		BeanDefinition definition = beans.getMergedBeanDefinition(name);
		// after AOT processing, a definition names only its factory bean
		boolean fromBeanMethod = definition.getFactoryBeanName() != null || definition.getFactoryMethodName() != null;
		return fromBeanMethod && Stream.of(definition.getFactoryBeanName(), definition.getBeanClassName())
			.anyMatch((source) -> source != null && source.startsWith(BOOT));
	}

}
