package dev.sm.autoconfigure;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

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
		Map<String, String> properties = Binder.get(environment)
			.bind("spring.data.redis", Bindable.mapOf(String.class, String.class))
			.orElse(Map.of());
		return properties.keySet().stream().anyMatch((key) -> CONNECTION_PROPERTIES.contains(key.split("\\.", 2)[0]))
				|| isConfiguredInCode(beans);
	}

	/**
	 * Whether the application has connection details or a connection factory of its own.
	 */
	static boolean isConfiguredInCode(ConfigurableListableBeanFactory beans) {
		return defines(beans, DataRedisConnectionDetails.class) || defines(beans, RedisConnectionFactory.class);
	}

	private static boolean defines(ConfigurableListableBeanFactory beans, Class<?> type) {
		return Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false))
			.anyMatch((name) -> !isDefinedByBoot(beans, name));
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
