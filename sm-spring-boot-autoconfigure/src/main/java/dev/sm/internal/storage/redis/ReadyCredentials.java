package dev.sm.internal.storage.redis;

import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.StaticCredentialsProvider;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;

/**
 * Provider of the configured credentials that returns them immediately. Lettuce waits for
 * all other credentials on another thread. Then a closed connection may be noticed before
 * the response with the reason: {@code Connection closed prematurely} for a wrong
 * password.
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

	/** A user without a password has an empty password. */
	static StaticCredentialsProvider of(@Nullable String username, RedisPassword password) {
		boolean named = username != null && !username.isBlank();
		return new StaticCredentialsProvider(named ? username : null,
				password.isPresent() ? password.get() : named ? new char[0] : null);
	}

}
