package dev.sm.internal.routing.forward;

import java.lang.reflect.Field;
import java.util.function.Function;

import dev.sm.internal.routing.key.KeyPlace;
import dev.sm.internal.routing.key.RequestKey;
import dev.sm.internal.routing.key.RequestView;
import org.jspecify.annotations.Nullable;

import org.springframework.core.MethodParameter;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Route from the requests of a controller method to their owner. Immutable.
 *
 * @param service the service that the shards belong to, or {@code ""} for the
 * application's own
 * @param key extracts the key from a request
 * @param shardId whether the key is the id of a shard
 * @param standbys whether standbys may serve requests that permit it
 * @param idempotencyKey the name of the header with the idempotency key, or {@code ""}
 * @param place where the key is in a request
 * @param parameter the parameter of the method whose argument has the key, or
 * {@code null}
 * @param field the field of that argument with the key, or {@code null} if the argument
 * is the key
 */
public record KeyRoute(String service, RequestKey key, boolean shardId, boolean standbys, String idempotencyKey,
		KeyPlace place, @Nullable MethodParameter parameter, @Nullable Field field) {

	public KeyRoute(String service, RequestKey key, boolean shardId, boolean standbys, String idempotencyKey,
			KeyPlace place) {
		this(service, key, shardId, standbys, idempotencyKey, place, null, null);
	}

	/** Returns this route for a method that gets the key. */
	KeyRoute to(RequestKey key, MethodParameter parameter, @Nullable Field field) {
		return new KeyRoute(this.service, key, this.shardId, this.standbys, this.idempotencyKey, this.place, parameter,
				field);
	}

	/** Whether an argument of the method is the key. */
	public boolean isArgument() {
		return this.parameter != null && this.field == null;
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
		String key = RequestKey.textOf(argument);
		return (key != null) ? new Found(this, key) : null;
	}

	/** Returns the key in the field of a model attribute, or {@code null}. */
	public @Nullable Found foundInField(@Nullable Object argument) {
		Object attribute = ObjectUtils.unwrapOptional(argument);
		if (this.field == null || !this.field.getDeclaringClass().isInstance(attribute)) {
			return null;
		}
		return found(ReflectionUtils.getField(this.field, attribute));
	}

	/**
	 * Whether sm adds an idempotency key to a request.
	 * @param header returns the value of a header of the request
	 */
	public boolean addsIdempotencyKey(Function<String, @Nullable String> header) {
		return !this.idempotencyKey.isEmpty() && header.apply(this.idempotencyKey) == null;
	}

	/** Key of a request, with its route. */
	public record Found(KeyRoute route, String key) {

	}

}
