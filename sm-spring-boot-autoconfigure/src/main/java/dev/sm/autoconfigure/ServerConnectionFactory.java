package dev.sm.autoconfigure;

import java.util.List;
import java.util.stream.Stream;

import dev.sm.cache.ShardedRedisConnectionFactory;
import dev.sm.internal.concurrent.Causes;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Finder of the connection factory for the application's own Redis. It is never a
 * {@link ShardedRedisConnectionFactory}, which depends on the pools and on the store.
 */
final class ServerConnectionFactory {

	static final String DETAILS = "org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails";

	private ServerConnectionFactory() {
	}

	/** Returns {@code null} if there is none, or it is not clear which to use. */
	static @Nullable RedisConnectionFactory find(ConfigurableListableBeanFactory beans) {
		List<String> all = Stream
			.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, RedisConnectionFactory.class))
			.filter((name) -> !beans.containsBeanDefinition(name)
					|| beans.getBeanDefinition(name).isAutowireCandidate())
			.toList();
		List<String> servers = all.stream().filter((name) -> !isSharded(beans, name)).toList();
		if (servers.size() == all.size()) {
			return beans.getBeanProvider(RedisConnectionFactory.class).getIfUnique();
		}
		return servers.stream()
			.filter((name) -> servers.size() == 1
					|| (beans.containsBeanDefinition(name) && beans.getBeanDefinition(name).isPrimary()))
			.findFirst()
			.map((name) -> beans.getBean(name, RedisConnectionFactory.class))
			.orElse(null);
	}

	private static boolean isSharded(ConfigurableListableBeanFactory beans, String name) {
		Class<?> type = beans.getType(name);
		if (type != null && !type.isInterface()) {
			return ShardedRedisConnectionFactory.class.isAssignableFrom(type);
		}
		try {
			return beans.getBean(name) instanceof ShardedRedisConnectionFactory;
		}
		catch (BeanCreationException ex) {
			// its method only declares the interface, and it needs the bean that asks
			if (Causes.contains(ex, BeanCurrentlyInCreationException.class)) {
				return true;
			}
			throw ex;
		}
	}

}
