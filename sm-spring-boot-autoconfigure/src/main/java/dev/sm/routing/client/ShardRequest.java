package dev.sm.routing.client;

import java.net.URI;
import java.util.Map;
import java.util.function.Consumer;

import org.apache.hc.core5.http.Method;
import org.jspecify.annotations.Nullable;

import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;

/**
 * Request attributes that select the owner of a key. In an HTTP interface, use a
 * parameter with {@code @RequestAttribute(ShardRequest.KEY)}.
 */
public final class ShardRequest {

	/** The key whose owner receives the request. */
	public static final String KEY = "sm.shard.key";

	/** The id of the shard whose owner receives the request. */
	public static final String SHARD = "sm.shard.id";

	/** Whether a standby may serve the request: {@code true} or {@code false}. */
	public static final String STANDBY = "sm.shard.standby";

	private ShardRequest() {
	}

	/**
	 * Sends a request to the owner of a key.
	 * @param key the key
	 * @return a function that sets the attributes of the request
	 */
	public static Consumer<Map<String, Object>> key(String key) {
		return (attributes) -> attributes.put(KEY, key);
	}

	/**
	 * Sends a request to the owner of a shard.
	 * @param shardId the shard
	 * @return a function that sets the attributes of the request
	 */
	public static Consumer<Map<String, Object>> shard(String shardId) {
		return (attributes) -> attributes.put(SHARD, shardId);
	}

	/**
	 * Permits a standby to serve the request if the owner does not respond.
	 * @return a function that sets the attributes of the request
	 */
	public static Consumer<Map<String, Object>> standby() {
		return (attributes) -> attributes.put(STANDBY, true);
	}

	static boolean allowsStandby(Map<String, Object> attributes) {
		return Boolean.parseBoolean(String.valueOf(attributes.get(STANDBY)));
	}

	static @Nullable String shardId(Map<String, Object> attributes, Owners owners) {
		Object shard = attributes.get(SHARD);
		if (shard != null) {
			return shard.toString();
		}
		Object key = attributes.get(KEY);
		return (key != null) ? owners.shardFor(key.toString()) : null;
	}

	static boolean isRouted(Map<String, Object> attributes) {
		return attributes.containsKey(KEY) || attributes.containsKey(SHARD);
	}

	/**
	 * Whether a request may be repeated although it may have been executed: because of
	 * its method or its idempotency key. PUT and DELETE are not safe: one of their two
	 * executions could undo a later request.
	 */
	static boolean isRepeatable(HttpMethod method, HttpHeaders headers) {
		return Method.isSafe(method.name()) || headers.containsHeader("Idempotency-Key");
	}

	/** Returns the URI of the request at another address. */
	static URI at(URI target, URI request) {
		String base = target.getRawPath();
		String query = request.getRawQuery();
		return URI.create(target.getScheme() + "://" + target.getRawAuthority()
				+ ((base != null) ? base.replaceFirst("/$", "") : "") + request.getRawPath()
				+ ((query != null) ? "?" + query : ""));
	}

}
