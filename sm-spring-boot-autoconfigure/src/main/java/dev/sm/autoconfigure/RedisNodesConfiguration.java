package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.storage.redis.RedisNodeFactory;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeFactory;
import dev.sm.storage.NodeStorage;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * Configuration of Redis nodes, and of the default pool on the application's own Redis.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(name = { "io.lettuce.core.RedisClient",
		"org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails" })
@Import(ReactiveSessionsCheck.class)
class RedisNodesConfiguration {

	@Bean
	@Order(Ordered.LOWEST_PRECEDENCE)
	RedisNodeFactory smRedisNodeFactory() {
		return new RedisNodeFactory();
	}

	@Bean
	@Order(Ordered.LOWEST_PRECEDENCE)
	ApplicationRedisFactory smApplicationRedisFactory(ConfigurableListableBeanFactory beans, Environment environment) {
		return new ApplicationRedisFactory(SingletonSupplier.ofNullable(() -> LettuceCertificates.reloading(
				LettuceAddress.withExplicitAddress(ServerConnectionFactory.find(beans), environment), beans,
				environment)));
	}

	@Bean
	@Order(0)
	DefaultPool smConfiguredRedis(ApplicationRedisFactory nodes, ConfigurableListableBeanFactory beans,
			Environment environment) {
		return () -> ApplicationRedis.isConfigured(beans, environment) ? nodes.settings(environment) : Optional.empty();
	}

	/** Node factory for the application's own Redis, with Boot's connection settings. */
	static final class ApplicationRedisFactory implements NodeFactory {

		private static final String SCHEME = NodeSettings.APPLICATION_REDIS_SCHEME;

		/** Looks the bean up when a pool needs it, so that it is not created early. */
		private final Supplier<@Nullable RedisConnectionFactory> factory;

		ApplicationRedisFactory(Supplier<@Nullable RedisConnectionFactory> factory) {
			this.factory = factory;
		}

		/**
		 * Returns the settings of a pool whose only node is the application's Redis. They
		 * are empty if it is not clear which Redis to use, or sm does not support its
		 * client.
		 */
		Optional<PoolSettings> settings(Environment environment) {
			if (!(this.factory.get() instanceof LettuceConnectionFactory lettuce)) {
				return Optional.empty();
			}
			Duration timeout = Binder.get(environment)
				.bind("spring.data.redis.timeout", Duration.class)
				.orElseGet(() -> Duration.ZERO);
			// For Boot, zero means no timeout. A pool needs one, and keeps its default.
			Map<String, Duration> properties = (timeout.toMillis() > 0) ? Map.of("timeout", timeout) : Map.of();
			return Optional.of(PoolSettingsMapper.defaultPool("redis", url(lettuce), properties));
		}

		/**
		 * Returns the node's URL. Instances compare it to notice that they use different
		 * servers. Nothing connects to it: {@link #create} takes the address and the
		 * credentials from the connection factory. The query, which instances do not
		 * compare, names the servers for the log, because the host of a cluster or of
		 * sentinels is only a default.
		 */
		private static String url(LettuceConnectionFactory redis) {
			return SCHEME + "://" + redis.getHostName() + ":" + redis.getPort() + "/" + redis.getDatabase() + "?"
					+ servers(redis);
		}

		private static String servers(LettuceConnectionFactory redis) {
			if (redis.getClusterConfiguration() != null) {
				return "the cluster of " + redis.getClusterConfiguration().getClusterNodes();
			}
			if (redis.getSentinelConfiguration() != null) {
				return "the sentinels " + redis.getSentinelConfiguration().getSentinels();
			}
			return "redis://" + redis.getHostName() + ":" + redis.getPort() + "/" + redis.getDatabase();
		}

		@Override
		public Set<String> schemes() {
			return Set.of(SCHEME);
		}

		@Override
		public NodeStorage create(NodeConfig config) {
			return RedisNodeFactory.ofConnectionFactory(config, Objects.requireNonNull(this.factory.get()));
		}

	}

}
