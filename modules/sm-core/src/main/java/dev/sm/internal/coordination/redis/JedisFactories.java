package dev.sm.internal.coordination.redis;

import java.time.Duration;
import java.util.Objects;

import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.util.ClassUtils;

/** Copies of the application's Jedis factory. */
final class JedisFactories {

	/** Since Spring Boot 4.1. */
	private static final boolean UNIFIED = ClassUtils.hasMethod(JedisClientConfiguration.class, "getClientCustomizer");

	private JedisFactories() {
	}

	/** Returns a factory with a pool of its own: one connection for each thread. */
	static JedisConnectionFactory copy(JedisConnectionFactory factory, Duration timeout) {
		JedisClientConfiguration client = client(factory.getClientConfiguration(), timeout);
		RedisClusterConfiguration cluster = factory.getClusterConfiguration();
		RedisSentinelConfiguration sentinel = factory.getSentinelConfiguration();
		JedisConnectionFactory copy;
		if (cluster != null) {
			copy = new JedisConnectionFactory(cluster, client);
		}
		else if (sentinel != null) {
			copy = new JedisConnectionFactory(sentinel, client);
		}
		else {
			copy = new JedisConnectionFactory(Objects.requireNonNull(factory.getStandaloneConfiguration()), client);
		}
		if (UNIFIED) {
			copy.setUseUnifiedJedis(factory.isUseUnifiedJedis());
		}
		copy.setEarlyStartup(false);
		copy.afterPropertiesSet();
		return copy;
	}

	@SuppressWarnings({ "deprecation", "removal" }) // the names in Spring Boot 4.0
	private static JedisClientConfiguration client(JedisClientConfiguration given, Duration timeout) {
		JedisClientConfiguration.JedisClientConfigurationBuilder builder = JedisClientConfiguration.builder()
			.customize((config) -> {
				given.getCustomizer().ifPresent((customizer) -> customizer.customize(config));
				config.timeoutMillis((int) timeout.toMillis());
			});
		builder.usePooling();
		if (UNIFIED) {
			given.getClientCustomizer().ifPresent(builder::customizeClient);
		}
		given.getClientName().ifPresent(builder::clientName);
		if (given.isUseSsl()) {
			JedisClientConfiguration.JedisSslClientConfigurationBuilder ssl = builder.useSsl();
			given.getSslSocketFactory().ifPresent(ssl::sslSocketFactory);
			given.getSslParameters().ifPresent(ssl::sslParameters);
			given.getHostnameVerifier().ifPresent(ssl::hostnameVerifier);
		}
		return builder.build();
	}

}
