package dev.sm.benchmarks.cache;

import java.io.Serializable;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import dev.sm.cache.ShardedTemplate;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/** Hits, misses and writes of objects, beside Jackson and a store of bytes. */
final class ValueComparisons {

	static final Duration TTL = Duration.ofMinutes(30);

	/** Keeps the values of misses, which nobody reads again, from filling the memory. */
	static final Duration BRIEF_TTL = Duration.ofSeconds(2);

	static final int WARM_KEYS = 200;

	/** About 100 bytes of JSON. */
	static final Page SMALL = Page.of(1);

	/** About 100 kB of JSON. */
	static final Page LARGE = Page.of(1000);

	private static final JsonMapper JSON = new JsonMapper();

	private ValueComparisons() {
	}

	static Stream<Comparison> of(ShardedTemplate pool, Function<String, byte @Nullable []> reader, Writer writer) {
		return Stream.of(SMALL, LARGE).flatMap((value) -> {
			String size = value.size();
			return Stream.of(
					new Comparison("`set`, " + size, (n) -> pool.set(size + n % WARM_KEYS, value, TTL),
							(n) -> writer.write(size + n % WARM_KEYS, JSON.writeValueAsBytes(value), TTL)),
					new Comparison("`getOrLoad`, hit, " + size,
							(n) -> value.check(pool.getOrLoad(size + n % WARM_KEYS, Page.class, TTL, () -> value)),
							(n) -> value.check(getOrLoad(reader, writer, size + n % WARM_KEYS, TTL, value))),
					new Comparison("`getOrLoad`, miss, " + size,
							(n) -> value.check(pool.getOrLoad("new:" + n, Page.class, BRIEF_TTL, () -> value)),
							(n) -> value.check(getOrLoad(reader, writer, "new:" + n, BRIEF_TTL, value))));
		});
	}

	private static Page getOrLoad(Function<String, byte @Nullable []> reader, Writer writer, String key, Duration ttl,
			Page loaded) {
		byte[] found = reader.apply(key);
		if (found != null) {
			return JSON.readValue(found, Page.class);
		}
		writer.write(key, JSON.writeValueAsBytes(loaded), ttl);
		return loaded;
	}

	interface Writer {

		void write(String key, byte[] value, Duration ttl);

	}

	record Item(long id, String name, long cents, boolean active) implements Serializable {
	}

	@SuppressWarnings("serial")
	record Page(List<Item> items) implements Serializable {

		static Page of(int items) {
			return new Page(LongStream.range(100_000, 100_000 + items)
				.mapToObj((id) -> new Item(id, "An item with a name of ordinary length " + id, 1999, true))
				.toList());
		}

		String size() {
			return (this.items.size() == 1) ? "100 bytes" : "100 kB";
		}

		void check(@Nullable Page result) {
			Comparison.require(result != null && result.items.size() == this.items.size());
		}

	}

}
