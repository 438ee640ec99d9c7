package dev.sm.autoconfigure;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

import dev.sm.cache.ShardedRedisConnectionFactory;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.SslOptions;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.util.ClassUtils;

/**
 * Finder of the connection factory for the application's own Redis. It is never a
 * {@link ShardedRedisConnectionFactory}, which depends on the pools and on the store.
 */
final class ServerConnectionFactory {

	static final String DETAILS = "org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails";

	private ServerConnectionFactory() {
	}

	/** Returns {@code null} if there is none, or it is not clear which to use. */
	static @Nullable RedisConnectionFactory find(ConfigurableListableBeanFactory beans, Environment environment) {
		List<String> all = Stream
			.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, RedisConnectionFactory.class))
			.filter((name) -> !beans.containsBeanDefinition(name)
					|| beans.getBeanDefinition(name).isAutowireCandidate())
			.toList();
		List<String> servers = all.stream().filter((name) -> !isSharded(beans, name)).toList();
		if (servers.size() == all.size()) {
			return beans.getBeanProvider(RedisConnectionFactory.class).getIfUnique();
		}
		if (servers.isEmpty()) {
			return ClassUtils.isPresent(DETAILS, beans.getBeanClassLoader()) ? OfDetails.create(beans, environment)
					: null;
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
			if (ex.contains(BeanCurrentlyInCreationException.class)) {
				return true;
			}
			throw ex;
		}
	}

	/**
	 * Replacement for Boot's factory, which backs off from any other. It is never
	 * started: nodes and the store copy its settings.
	 */
	private static final class OfDetails {

		static @Nullable RedisConnectionFactory create(ConfigurableListableBeanFactory beans, Environment environment) {
			DataRedisConnectionDetails details = beans.getBeanProvider(DataRedisConnectionDetails.class).getIfUnique();
			if (details == null || details.getMasterReplica() != null
					|| !ApplicationRedis.hasDetails(beans, environment)) {
				return null;
			}
			RedisConfiguration server = server(details);
			RedisConfiguration.WithAuthentication login = (RedisConfiguration.WithAuthentication) server;
			login.setUsername(details.getUsername());
			login.setPassword(RedisPassword.of(details.getPassword()));
			return new LettuceConnectionFactory(server, client(details.getSslBundle()));
		}

		private static RedisConfiguration server(DataRedisConnectionDetails details) {
			DataRedisConnectionDetails.Sentinel sentinel = details.getSentinel();
			if (sentinel != null) {
				RedisSentinelConfiguration sentinels = new RedisSentinelConfiguration().master(sentinel.getMaster());
				sentinel.getNodes().forEach((node) -> sentinels.sentinel(node.host(), node.port()));
				sentinels.setDatabase(sentinel.getDatabase());
				sentinels.setSentinelUsername(sentinel.getUsername());
				sentinels.setSentinelPassword(RedisPassword.of(sentinel.getPassword()));
				return sentinels;
			}
			if (details.getCluster() != null) {
				RedisClusterConfiguration cluster = new RedisClusterConfiguration();
				details.getCluster().getNodes().forEach((node) -> cluster.clusterNode(node.host(), node.port()));
				return cluster;
			}
			DataRedisConnectionDetails.Standalone standalone = Objects.requireNonNull(details.getStandalone());
			RedisStandaloneConfiguration server = new RedisStandaloneConfiguration(standalone.getHost(),
					standalone.getPort());
			server.setDatabase(standalone.getDatabase());
			return server;
		}

		private static LettuceClientConfiguration client(@Nullable SslBundle bundle) {
			if (bundle == null) {
				return LettuceClientConfiguration.defaultConfiguration();
			}
			SslOptions.Builder ssl = SslOptions.builder()
				.keyManager(bundle.getManagers().getKeyManagerFactory())
				.trustManager(bundle.getManagers().getTrustManagerFactory());
			Optional.ofNullable(bundle.getOptions().getCiphers()).ifPresent(ssl::cipherSuites);
			Optional.ofNullable(bundle.getOptions().getEnabledProtocols()).ifPresent(ssl::protocols);
			return LettuceClientConfiguration.builder()
				.clientOptions(ClientOptions.builder().sslOptions(ssl.build()).build())
				.useSsl()
				.build();
		}

	}

}
