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

	private static final List<String> PLACES = List.of("host", "port", "url", "password", "sentinel", "cluster",
			"masterreplica");

	private ApplicationRedis() {
	}

	/**
	 * Whether the application has configured a Redis, by properties or by beans.
	 * @param beans the beans, which are not created
	 * @param environment the properties
	 * @return whether there is one
	 */
	static boolean isConfigured(ConfigurableListableBeanFactory beans, Environment environment) {
		Map<String, String> properties = Binder.get(environment)
			.bind("spring.data.redis", Bindable.mapOf(String.class, String.class))
			.orElse(Map.of());
		return properties.keySet().stream().anyMatch((key) -> PLACES.contains(key.split("\\.", 2)[0])) || Stream
			.of(RedisConnectionFactory.class, DataRedisConnectionDetails.class)
			.flatMap((type) -> Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false)))
			.anyMatch((name) -> !isMadeByBoot(beans, name));
	}

	private static boolean isMadeByBoot(ConfigurableListableBeanFactory beans, String name) {
		if (!beans.containsBeanDefinition(name)) {
			return false;
		}
		BeanDefinition definition = beans.getMergedBeanDefinition(name);
		return definition.getFactoryMethodName() != null
				&& Stream.of(definition.getFactoryBeanName(), definition.getBeanClassName())
					.anyMatch((source) -> source != null && source.startsWith(BOOT));
	}

}
