package dev.sm.internal.handler;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.BaseStream;

import dev.sm.internal.ownership.SkippedIds;
import dev.sm.shard.ShardSpec;

import org.springframework.util.Assert;
import org.springframework.util.ObjectUtils;

/**
 * Method that lists the shards of a service. Results other than specs are ids: strings,
 * numbers, UUIDs. It skips those that no shard can have. Thread-safe.
 */
final class ShardIdsMethod {

	private final HandlerMethod method;

	private final SkippedIds skipped;

	ShardIdsMethod(String service, HandlerMethod method) {
		this.method = method;
		this.skipped = new SkippedIds(service);
	}

	static boolean accepts(Class<?> type) {
		return Iterable.class.isAssignableFrom(type) || BaseStream.class.isAssignableFrom(type) || type.isArray();
	}

	List<ShardSpec> call() throws Exception {
		List<ShardSpec> specs = new ArrayList<>();
		Set<String> reasons = new LinkedHashSet<>();
		for (Object id : results()) {
			if (id == null) {
				reasons.add("null is not an id");
				continue;
			}
			try {
				specs.add((id instanceof ShardSpec spec) ? spec : ShardSpec.of(text(id)));
			}
			catch (IllegalArgumentException ex) {
				reasons.add(String.valueOf(ex.getMessage()).replaceAll("\\p{Cntrl}", " "));
			}
		}
		this.skipped.report(reasons);
		return specs;
	}

	/** The text of {@link Object#toString()} would name a new shard at each call. */
	private static String text(Object id) {
		if (id instanceof Map) {
			throw new IllegalArgumentException("a row is not an id; return its id as a String, number or UUID");
		}
		String text = id.toString();
		if (text.startsWith(id.getClass().getName() + "@")) {
			throw new IllegalArgumentException("a " + id.getClass().getTypeName()
					+ " has no text that stays the same; return its id as a String, number or UUID");
		}
		return text;
	}

	private Iterable<?> results() throws Exception {
		Object returned = this.method.invoke(null);
		Assert.state(returned != null, () -> this.method.name() + " must not return null");
		if (returned instanceof BaseStream<?, ?> stream) {
			// the stream of a query holds a connection
			try (stream) {
				List<Object> results = new ArrayList<>();
				stream.iterator().forEachRemaining(results::add);
				return results;
			}
		}
		return (returned instanceof Iterable<?> several) ? several : Arrays.asList(ObjectUtils.toObjectArray(returned));
	}

}
