package dev.sm.autoconfigure;

import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Finds out where a Lettuce factory connects, because sm opens connections of its own to
 * that server. A factory that was created from a general {@code RedisConfiguration} has
 * the right host and port in its getters, but {@code localhost:6379} in the standalone
 * configuration that sm reads.
 */
final class LettuceAddress {

	private LettuceAddress() {
	}

	/**
	 * Returns a factory whose configuration names the real server: this one, or a copy.
	 * @return {@code null} for static replicas, whose addresses no getter shows
	 */
	static @Nullable RedisConnectionFactory withExplicitAddress(@Nullable RedisConnectionFactory factory,
			Environment environment) {
		if (!(factory instanceof LettuceConnectionFactory lettuce) || !usesHostAndPort(lettuce)) {
			return factory;
		}
		// A factory with static replicas reports the default address. If sm believed it,
		// it would connect to the wrong server.
		boolean reportsDefault = lettuce.getHostName().equals("localhost") && lettuce.getPort() == 6379;
		if (reportsDefault && hasReplicas(lettuce, environment)) {
			return null;
		}
		RedisStandaloneConfiguration server = new RedisStandaloneConfiguration(lettuce.getHostName(),
				lettuce.getPort());
		server.setDatabase(lettuce.getDatabase());
		server.setPassword(lettuce.getPassword());
		if (isSame(server, lettuce.getStandaloneConfiguration())) {
			// A copy would miss a later change of the factory's password.
			return lettuce;
		}
		return new LettuceConnectionFactory(server, lettuce.getClientConfiguration());
	}

	private static boolean usesHostAndPort(LettuceConnectionFactory factory) {
		return !factory.isClusterAware() && !factory.isRedisSentinelAware() && factory.getSocketConfiguration() == null;
	}

	private static boolean hasReplicas(LettuceConnectionFactory factory, Environment environment) {
		return factory.getClientConfiguration().getReadFrom().isPresent() || Binder.get(environment)
			.bind("spring.data.redis.masterreplica.nodes", Bindable.listOf(String.class))
			.isBound();
	}

	private static boolean isSame(RedisStandaloneConfiguration one, RedisStandaloneConfiguration other) {
		return one.getHostName().equals(other.getHostName()) && one.getPort() == other.getPort()
				&& one.getDatabase() == other.getDatabase() && one.getPassword().equals(other.getPassword());
	}

}
