package dev.sm.internal.storage.redis;

import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.StaticCredentialsProvider;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;

/**
 * Gives Lettuce the configured credentials in a form that it can use immediately, so that
 * a failed login reports its real reason.
 * <p>
 * With any other kind of provider, Lettuce waits for the credentials on another thread.
 * It may then notice that the server has closed the connection before it has handled the
 * reply that says why. A wrong password would be reported as {@code Connection closed
 * prematurely}.
 */
enum ReadyCredentials implements RedisCredentialsProviderFactory {

	INSTANCE;

	@Override
	public RedisCredentialsProvider createCredentialsProvider(RedisConfiguration server) {
		return (server instanceof RedisConfiguration.WithAuthentication known)
				? of(known.getUsername(), known.getPassword()) : of(null, RedisPassword.none());
	}

	@Override
	public RedisCredentialsProvider createSentinelCredentialsProvider(RedisSentinelConfiguration server) {
		return of(server.getSentinelUsername(), server.getSentinelPassword());
	}

	/**
	 * Creates a provider of fixed credentials. A blank user name counts as none, and a
	 * user without a password logs in with an empty one.
	 */
	static StaticCredentialsProvider of(@Nullable String username, RedisPassword password) {
		if (username == null || username.isBlank()) {
			return new StaticCredentialsProvider(null, password.isPresent() ? password.get() : null);
		}
		return new StaticCredentialsProvider(username, password.isPresent() ? password.get() : new char[0]);
	}

}
