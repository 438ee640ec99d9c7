package dev.sm.internal.coordination.redis;

import java.time.Duration;

import dev.sm.internal.coordination.polling.PollingCoordinationStore;

import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Coordination store on one Redis primary. Each request is one script, which Redis runs
 * atomically. The store has its own connection.
 * <p>
 * Redis responds before its replicas have a write, so a failover can lose the last
 * writes. Revisions are not reused even then, but two instances may believe that they own
 * a shard until the session TTL has passed. Thread-safe.
 */
public final class RedisCoordinationStore extends PollingCoordinationStore {

	/**
	 * Opens the store, without waiting for a connection.
	 * @param prefix the prefix of the store, such as {@code /sm}, which names the Redis
	 * keys
	 * @param requestTimeout the timeout of one request; should be shorter than the
	 * interval of session renewals
	 */
	public RedisCoordinationStore(RedisConnectionFactory factory, String prefix, Duration requestTimeout) {
		super("the coordination Redis", new RedisBackend(new OwnConnection(factory, requestTimeout), prefix),
				requestTimeout, null);
	}

}
