package dev.sm.internal.coordination.redis;

import java.time.Duration;
import java.util.stream.Stream;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.ReadFrom;
import io.lettuce.core.TimeoutOptions;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Copies of the application's Lettuce factory. */
final class LettuceFactories {

	private LettuceFactories() {
	}

	/**
	 * Returns a factory for one connection to the primary, which never reconnects and so
	 * never sends a request late.
	 */
	static LettuceConnectionFactory copy(LettuceConnectionFactory factory, Duration timeout) {
		return new LettuceConnectionFactory(server(factory), client(factory, timeout));
	}

	private static RedisConfiguration server(LettuceConnectionFactory factory) {
		return Stream
			.of(factory.getClusterConfiguration(), factory.getSentinelConfiguration(), factory.getSocketConfiguration())
			.flatMap(Stream::<RedisConfiguration>ofNullable)
			.findFirst()
			.orElseGet(factory::getStandaloneConfiguration);
	}

	private static LettuceClientConfiguration client(LettuceConnectionFactory factory, Duration timeout) {
		LettuceClientConfiguration given = factory.getClientConfiguration();
		ClientOptions options = given.getClientOptions().orElseGet(ClientOptions::create);
		// Lettuce waits this long for a login, and for each node of a topology that hangs
		Duration login = (factory.isClusterAware() || factory.isRedisSentinelAware()) ? timeout
				: timeout.multipliedBy(2);
		// Lettuce connects to a cluster's server at the first command for it. With
		// REJECT_COMMANDS, Lettuce 7.8 would reject that command.
		DisconnectedBehavior whileDisconnected = factory.isClusterAware() ? DisconnectedBehavior.ACCEPT_COMMANDS
				: DisconnectedBehavior.REJECT_COMMANDS;
		LettuceClientConfiguration.LettuceClientConfigurationBuilder builder = LettuceClientConfiguration.builder()
			.commandTimeout(login)
			.clientOptions(options.mutate()
				.autoReconnect(false)
				.disconnectedBehavior(whileDisconnected)
				.socketOptions(options.getSocketOptions().mutate().connectTimeout(login).build())
				.timeoutOptions(TimeoutOptions.enabled(timeout))
				.build());
		if (given.getReadFrom().isPresent() && !factory.isRedisSentinelAware()) {
			// with this, Lettuce finds the primary even if the configured host is a
			// replica
			builder.readFrom(ReadFrom.UPSTREAM);
		}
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
