package dev.sm.autoconfigure;

import java.util.Optional;
import java.util.Set;

import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeFactory;
import dev.sm.storage.NodeStorage;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Configuration of Redis nodes, and of the default pool on the application's own Redis.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = { "io.lettuce.core.RedisClient",
		"org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails" })
class RedisNodesConfiguration {

	@Bean
	@Order(Ordered.LOWEST_PRECEDENCE)
	RedisNodeFactory redisNodeFactory() {
		return new RedisNodeFactory();
	}

	@Bean
	@Order(Ordered.LOWEST_PRECEDENCE)
	ApplicationRedisFactory applicationRedisFactory(ObjectProvider<RedisConnectionFactory> factory) {
		return new ApplicationRedisFactory(factory);
	}

	@Bean
	@Order(0)
	DefaultPool configuredRedis(ApplicationRedisFactory nodes, ConfigurableListableBeanFactory beans,
			Environment environment) {
		return () -> ApplicationRedis.isConfigured(beans, environment) ? nodes.settings() : Optional.empty();
	}

	/** Node factory for the application's own Redis, with Boot's connection settings. */
	static final class ApplicationRedisFactory implements NodeFactory {

		private static final String SCHEME = "sm-connection-factory";

		private final ObjectProvider<RedisConnectionFactory> factory;

		ApplicationRedisFactory(ObjectProvider<RedisConnectionFactory> factory) {
			this.factory = factory;
		}

		/**
		 * Empty if it is not clear which Redis to use, or sm does not support its client.
		 */
		Optional<PoolSettings> settings() {
			RedisConnectionFactory redis = this.factory.getIfUnique();
			return (redis != null && RedisNodeFactory.supports(redis))
					? Optional.of(PoolSettingsMapper.defaultPool("redis", SCHEME + ":", null, null)) : Optional.empty();
		}

		@Override
		public Set<String> schemes() {
			return Set.of(SCHEME);
		}

		@Override
		public NodeStorage create(NodeConfig config) {
			return RedisNodeFactory.ofConnectionFactory(config, this.factory.getObject());
		}

	}

}
