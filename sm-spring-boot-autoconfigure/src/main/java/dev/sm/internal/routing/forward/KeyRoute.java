package dev.sm.internal.routing.forward;

import dev.sm.internal.routing.key.RequestKey;
import dev.sm.internal.routing.key.RequestView;
import org.jspecify.annotations.Nullable;

/**
 * Route from the requests of a controller method to their owner. Immutable.
 *
 * @param service the service that the shards belong to, or {@code ""} for the
 * application's own
 * @param key extracts the key from a request
 * @param shardId whether the key is the id of a shard
 * @param standbys whether standbys may serve requests that permit it
 * @param idempotencyKey the name of the header with the idempotency key, or {@code ""}
 */
public record KeyRoute(String service, RequestKey key, boolean shardId, boolean standbys, String idempotencyKey) {

	/**
	 * Extracts the key of a request.
	 * @return the key, or {@code null} if it has none; the method then decides how to
	 * respond
	 */
	public @Nullable Found find(RequestView request) {
		String key = this.key.of(request);
		return (key != null) ? new Found(this, key) : null;
	}

	/** Key of a request, with its route. */
	public record Found(KeyRoute route, String key) {

	}

}
