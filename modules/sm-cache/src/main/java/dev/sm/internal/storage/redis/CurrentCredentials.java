package dev.sm.internal.storage.redis;

import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.RedisCredentialsProvider.ImmediateRedisCredentialsProvider;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;

/**
 * The user name and password of a node. Lettuce asks for them for each new connection, so
 * they can be rotated without creating the node again.
 */
final class CurrentCredentials implements RedisCredentialsProviderFactory, ImmediateRedisCredentialsProvider {

	private volatile RedisCredentials current;

	CurrentCredentials(RedisUrl url) {
		this.current = of(url);
	}

	void change(RedisUrl url) {
		this.current = of(url);
	}

	private static RedisCredentials of(RedisUrl url) {
		return ReadyCredentials.of(url.username(), RedisPassword.of(url.password())).resolveCredentialsNow();
	}

	@Override
	public RedisCredentials resolveCredentialsNow() {
		return this.current;
	}

	@Override
	public @Nullable RedisCredentialsProvider createCredentialsProvider(RedisConfiguration server) {
		return this;
	}

	@Override
	public RedisCredentialsProvider createSentinelCredentialsProvider(RedisSentinelConfiguration server) {
		return ReadyCredentials.INSTANCE.createSentinelCredentialsProvider(server);
	}

}
