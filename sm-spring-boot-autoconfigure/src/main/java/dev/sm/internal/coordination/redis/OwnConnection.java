package dev.sm.internal.coordination.redis;

import java.time.Duration;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.TimeoutOptions;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Redis connection for the store alone, with the settings of the application. It never
 * repeats or delays a request: a commit that is repeated after a reconnect would conflict
 * with itself.
 */
final class OwnConnection implements AutoCloseable {

	private final RedisConnectionFactory application;

	private final @Nullable LettuceConnectionFactory own;

	OwnConnection(RedisConnectionFactory application, Duration timeout) {
		this.application = application;
		// Jedis does not send again
		this.own = (application instanceof LettuceConnectionFactory lettuce)
				? new LettuceConnectionFactory(server(lettuce), client(lettuce, timeout)) : null;
		if (this.own != null) {
			this.own.afterPropertiesSet();
			this.own.start();
		}
	}

	RedisConnectionFactory factory() {
		return (this.own != null) ? this.own : this.application;
	}

	@Override
	public void close() {
		if (this.own != null) {
			this.own.destroy();
		}
	}

	private static RedisConfiguration server(LettuceConnectionFactory factory) {
		if (factory.getClusterConfiguration() != null) {
			return factory.getClusterConfiguration();
		}
		RedisConfiguration other = (factory.getSentinelConfiguration() != null) ? factory.getSentinelConfiguration()
				: factory.getSocketConfiguration();
		return (other != null) ? other : factory.getStandaloneConfiguration();
	}

	private static LettuceClientConfiguration client(LettuceConnectionFactory factory, Duration timeout) {
		LettuceClientConfiguration given = factory.getClientConfiguration();
		ClientOptions options = given.getClientOptions().orElseGet(ClientOptions::create);
		LettuceClientConfiguration.LettuceClientConfigurationBuilder builder = LettuceClientConfiguration.builder()
			.commandTimeout(timeout)
			.clientOptions(options.mutate()
				.autoReconnect(true)
				.disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
				.replayFilter((command) -> true)
				.timeoutOptions(TimeoutOptions.enabled(timeout))
				.build());
		given.getClientResources().ifPresent(builder::clientResources);
		given.getRedisCredentialsProviderFactory().ifPresent(builder::redisCredentialsProviderFactory);
		given.getClientName().ifPresent(builder::clientName);
		if (given.isUseSsl()) {
			LettuceClientConfiguration.LettuceSslClientConfigurationBuilder ssl = builder.useSsl()
				.verifyPeer(given.getVerifyMode());
			if (given.isStartTls()) {
				ssl.startTls();
			}
		}
		return builder.build();
	}

}
