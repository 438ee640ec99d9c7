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

	private volatile RedisUrl url;

	CurrentCredentials(RedisUrl url) {
		this.url = url;
	}

	void change(RedisUrl url) {
		this.url = url;
	}

	private static RedisCredentials of(@Nullable String username, @Nullable String password) {
		return ReadyCredentials.of(username, RedisPassword.of(password)).resolveCredentialsNow();
	}

	@Override
	public RedisCredentials resolveCredentialsNow() {
		RedisUrl current = this.url;
		return of(current.username(), current.password());
	}

	@Override
	public @Nullable RedisCredentialsProvider createCredentialsProvider(RedisConfiguration server) {
		return this;
	}

	/**
	 * Logs in as the default user, because sentinels need not know the server's users.
	 */
	@Override
	public RedisCredentialsProvider createSentinelCredentialsProvider(RedisSentinelConfiguration server) {
		return (ImmediateRedisCredentialsProvider) () -> of(null, this.url.sentinelPassword());
	}

}
