package dev.sm.internal.cache.json;

import java.sql.Timestamp;
import java.time.Instant;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Converter between a type's values and their parts, for types whose Jackson format loses
 * information.
 *
 * @param take splits a value into its parts
 * @param make creates a value from its parts
 */
record Parts(Class<?> type, Function<Object, List<?>> take, Function<List<Object>, Object> make) {

	/** Returns the converters of all supported types, by class. */
	static Map<Class<?>, Parts> all() {
		Map<Class<?>, Parts> all = new HashMap<>();
		add(all, of(Timestamp.class, (time) -> List.of(time.toInstant()),
				(parts) -> Timestamp.from((Instant) parts.get(0))));
		add(all, of(java.sql.Date.class, (date) -> List.of(date.getTime()),
				(parts) -> new java.sql.Date((Long) parts.get(0))));
		add(all, of(java.sql.Time.class, (time) -> List.of(time.getTime()),
				(parts) -> new java.sql.Time((Long) parts.get(0))));
		add(all, of(BitSet.class, (bits) -> List.of(bits.toLongArray()),
				(parts) -> BitSet.valueOf((long[]) parts.get(0))));
		try {
			add(all, PageParts.of());
		}
		catch (NoClassDefFoundError ex) {
			// without Spring Data, there are no pages
		}
		return Map.copyOf(all);
	}

	/** An optional without a declared content type. */
	static Parts optional() {
		return of(Optional.class, (optional) -> optional.isPresent() ? List.of(optional.get()) : List.of(),
				(parts) -> parts.isEmpty() ? Optional.empty() : Optional.of(parts.get(0)));
	}

	private static void add(Map<Class<?>, Parts> all, Parts parts) {
		all.put(parts.type(), parts);
	}

	static <T> Parts of(Class<T> type, Function<T, List<?>> take, Function<List<Object>, Object> make) {
		return new Parts(type, (value) -> take.apply(type.cast(value)), make);
	}

}
