package dev.sm.internal.cache.template;

import java.lang.reflect.Type;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.storage.Fence;
import org.jspecify.annotations.Nullable;

/**
 * Router that chooses the pool by the prefix of a key. It splits operations on several
 * keys. All arguments are validated before the first pool receives its part.
 *
 * @param fence the epoch that operations carry, or {@code null}
 */
record PrefixRouter(Supplier<PrefixRoutes> routes, @Nullable Fence fence) implements OperationRouter {

	@Override
	public Target of(String key) {
		return fenced(this.routes.get().of(key));
	}

	private Target fenced(Target target) {
		return (this.fence != null) ? target.fencedBy(this.fence) : target;
	}

	/**
	 * Returns from each pool only the keys that belong there, because others could not be
	 * read.
	 */
	@Override
	public Stream<String> scan(String prefix) {
		if (prefix == null) {
			throw new IllegalArgumentException("'prefix' must not be null");
		}
		PrefixRoutes now = this.routes.get();
		Stream<String> all = Stream.empty();
		for (String pool : now.rules().poolsBelow(prefix)) {
			Stream<String> there = fenced(now.toPool(pool)).scan(prefix);
			all = Stream.concat(all, there.filter((key) -> now.rules().poolOf(key).equals(pool)));
		}
		return all;
	}

	@Override
	public PrefixRouter fencedBy(Fence next) {
		return new PrefixRouter(this.routes, next);
	}

	@Override
	public <T> MultiCall<Map<String, T>> get(Collection<String> keys, Type type) {
		RequestFactory.checkType(type);
		List<String> all = RequestFactory.checkedKeys(keys);
		return call("multiGet", all, (target, some) -> target.<T>get(some, type), (some, values) -> values,
				(answers) -> {
					Map<String, T> found = new LinkedHashMap<>(all.size() * 2);
					all.forEach((key) -> answers.stream()
						.filter((answer) -> answer.containsKey(key))
						.findFirst()
						.ifPresent((answer) -> found.put(key, answer.get(key))));
					return found;
				});
	}

	@Override
	public MultiCall<@Nullable Void> set(Map<String, ?> values, @Nullable Duration ttl) {
		if (values == null) {
			throw new IllegalArgumentException("'values' must not be null");
		}
		return call("multiSet", new ArrayList<>(values.keySet()), (target, some) -> {
			Map<String, @Nullable Object> entries = new LinkedHashMap<>();
			some.forEach((key) -> entries.put(key, values.get(key)));
			return target.set(entries, ttl);
		}, (some, done) -> done(some), (answers) -> null);
	}

	@Override
	public MultiCall<Long> delete(Collection<String> keys) {
		return call("multiDelete", RequestFactory.checkedKeys(keys), Target::delete, (some, count) -> done(some),
				(answers) -> answers.stream().mapToLong(Long::longValue).sum());
	}

	private <T> PrefixCall<T> call(String verb, List<String> keys, BiFunction<Target, List<String>, MultiCall<T>> make,
			BiFunction<List<String>, T, Map<String, ?>> results, Function<List<T>, T> merge) {
		PrefixRoutes now = this.routes.get();
		Map<String, List<String>> byPool = new LinkedHashMap<>();
		keys.forEach((key) -> byPool.computeIfAbsent(now.of(key).pool().name(), (pool) -> new ArrayList<>()).add(key));
		List<PrefixCall.Part<T>> parts = new ArrayList<>();
		byPool.forEach(
				(pool, some) -> parts.add(new PrefixCall.Part<>(some, make.apply(fenced(now.toPool(pool)), some))));
		return new PrefixCall<>(verb, now, keys, parts, results, merge);
	}

	private static Map<String, Object> done(List<String> keys) {
		Map<String, Object> done = new LinkedHashMap<>();
		keys.forEach((key) -> done.put(key, true));
		return done;
	}

}
