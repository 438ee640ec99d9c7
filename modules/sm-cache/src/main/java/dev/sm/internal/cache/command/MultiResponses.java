package dev.sm.internal.cache.command;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;

import dev.sm.cache.CacheCodecException;
import dev.sm.cache.PartialResultException;
import dev.sm.internal.cache.PoolOperation;
import org.jspecify.annotations.Nullable;

/**
 * Merges the responses of several nodes into one result. If some keys have failed, it
 * throws a {@link PartialResultException} that also has the results of the others.
 */
final class MultiResponses {

	private MultiResponses() {
	}

	/** Returns the values in the order of the requested keys. */
	static <T> Map<String, T> values(String pool, List<String> keys,
			List<NodeResponse<List<byte @Nullable []>>> responses, BiFunction<String, byte[], T> decode) {
		@Nullable Object[] found = new Object[keys.size()];
		Map<String, Throwable> failures = new LinkedHashMap<>();
		for (NodeResponse<List<byte @Nullable []>> response : responses) {
			List<byte @Nullable []> values = response.response();
			if (values != null) {
				for (int i = 0; i < values.size(); i++) {
					found[response.group().positions().get(i)] = values.get(i);
				}
			}
			else if (response.failure() != null) {
				response.group().keys().forEach((key) -> failures.put(key, response.failure()));
			}
		}
		Map<String, T> results = new LinkedHashMap<>(keys.size() * 2);
		for (int i = 0; i < found.length; i++) {
			byte[] value = (byte[]) found[i];
			if (value != null && !results.containsKey(keys.get(i))) {
				try {
					results.put(keys.get(i), decode.apply(keys.get(i), value));
				}
				catch (CacheCodecException ex) {
					failures.put(keys.get(i), ex);
				}
			}
		}
		if (!failures.isEmpty()) {
			throw partial(PoolOperation.MULTI_GET, pool, results, failures);
		}
		return results;
	}

	/**
	 * Checks that no node failed.
	 * @throws PartialResultException if one did
	 */
	static void check(PoolOperation operation, String pool, List<? extends NodeResponse<?>> responses) {
		Map<String, Object> results = new LinkedHashMap<>();
		Map<String, Throwable> failures = new LinkedHashMap<>();
		for (NodeResponse<?> response : responses) {
			Throwable failure = response.failure();
			for (String key : response.group().keys()) {
				if (failure != null) {
					failures.put(key, failure);
				}
				else {
					results.put(key, true);
				}
			}
		}
		if (!failures.isEmpty()) {
			throw partial(operation, pool, results, failures);
		}
	}

	static long sum(List<NodeResponse<Long>> responses) {
		return responses.stream().mapToLong((part) -> Objects.requireNonNullElse(part.response(), 0L)).sum();
	}

	private static PartialResultException partial(PoolOperation operation, String pool, Map<String, ?> results,
			Map<String, Throwable> failures) {
		String reason = failures.values().iterator().next().getMessage();
		return new PartialResultException(operation.label() + " in pool '" + pool + "' failed for " + failures.size()
				+ " of " + (failures.size() + results.size()) + " keys; the first reason: " + reason, results,
				failures);
	}

}
