package dev.sm.internal.routing.forward;

import java.util.Objects;

import dev.sm.internal.routing.key.RequestKey;
import dev.sm.internal.routing.key.RequestView;
import org.jspecify.annotations.Nullable;

import org.springframework.core.MethodParameter;
import org.springframework.util.ObjectUtils;

/**
 * Route from the requests of a controller method to their owner. Immutable.
 *
 * @param service the service that the shards belong to, or {@code ""} for the
 * application's own
 * @param key extracts the key from a request
 * @param shardId whether the key is the id of a shard
 * @param standbys whether standbys may serve requests that permit it
 * @param idempotencyKey the name of the header with the idempotency key, or {@code ""}
 * @param parameter the parameter of the method whose argument is the key, or {@code null}
 */
public record KeyRoute(String service, RequestKey key, boolean shardId, boolean standbys, String idempotencyKey,
		@Nullable MethodParameter parameter) {

	public KeyRoute(String service, RequestKey key, boolean shardId, boolean standbys, String idempotencyKey) {
		this(service, key, shardId, standbys, idempotencyKey, null);
	}

	/** Returns the key that an argument stands for, or {@code null} if it is absent. */
	static @Nullable String keyOf(@Nullable Object argument) {
		return Objects.toString(ObjectUtils.unwrapOptional(argument), null);
	}

	/**
	 * Extracts the key of a request.
	 * @return the key, or {@code null} if it has none; the method then decides how to
	 * respond
	 */
	public @Nullable Found find(RequestView request) {
		return found(this.key.of(request));
	}

	/** Returns the key of an argument, or {@code null} if it is absent. */
	public @Nullable Found found(@Nullable Object argument) {
		String key = keyOf(argument);
		return (key != null) ? new Found(this, key) : null;
	}

	/** Key of a request, with its route. */
	public record Found(KeyRoute route, String key) {

	}

}
