package dev.sm.sample;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.cache.ShardedOperations;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * The counts of one shard while it is owned here. Because nobody else may write them, a
 * count is read from memory, changed and written back without any lock in the store; the
 * fence makes the cache nodes refuse the write if the shard has gone elsewhere meanwhile.
 */
class ShardCounts {

	private static final int PAGE = 500;

	private final Shard shard;

	private final ShardedOperations cache;

	private final Map<String, Cell> cells = new ConcurrentHashMap<>();

	private ShardCounts(Shard shard, ShardedOperations cache) {
		this.shard = shard;
		this.cache = cache;
	}

	/**
	 * Reads what is stored. Under the fence: from here on no earlier owner can write.
	 */
	static ShardCounts load(Shard shard, ShardedOperations cache) {
		ShardCounts counts = new ShardCounts(shard, cache);
		try (Stream<String> keys = cache.scan(counts.key(""))) {
			List<String> all = keys.distinct().toList();
			for (int from = 0; from < all.size(); from += PAGE) {
				List<String> page = all.subList(from, Math.min(from + PAGE, all.size()));
				cache.multiGet(page, Count.class)
					.forEach((key, count) -> counts.cells.put(counts.name(key), new Cell(count)));
			}
		}
		return counts;
	}

	int size() {
		return this.cells.size();
	}

	Summary summary(int top) {
		List<NamedCount> counts = new ArrayList<>();
		this.cells.forEach((name, cell) -> counts.add(new NamedCount(name, cell.count.value())));
		return new Summary(Set.of(this.shard.id()), counts.size(),
				counts.stream().mapToLong(NamedCount::count).reduce(0, Math::addExact),
				NamedCount.largest(counts, top));
	}

	NamedCount get(String name) {
		if (!this.cells.containsKey(name)) {
			return new NamedCount(name, 0);
		}
		return locked(Set.of(name), () -> new NamedCount(name, read(name).value()));
	}

	NamedCount add(String name, long by, @Nullable String idempotencyKey) {
		return locked(Set.of(name), () -> {
			Count before = read(name);
			Long answered = (idempotencyKey != null) ? before.recent().get(idempotencyKey) : null;
			if (answered != null) {
				return new NamedCount(name, answered);
			}
			Count after = (idempotencyKey != null) ? before.plus(by).answered(idempotencyKey) : before.plus(by);
			// unless the write is acknowledged, nobody knows what is stored
			cell(name).unsure = true;
			this.cache.set(key(name), after);
			cell(name).stored(after);
			return new NamedCount(name, after.value());
		});
	}

	/** Makes one trip to each node. */
	void setBases(Map<String, Long> bases) {
		locked(bases.keySet(), () -> {
			Map<String, Count> changed = new HashMap<>();
			bases.forEach((name, base) -> {
				Count before = read(name);
				if (before.base() != base || before.equals(Count.ZERO)) {
					changed.put(key(name), before.withBase(base));
					cell(name).unsure = true;
				}
			});
			this.cache.multiSet(changed, null);
			changed.forEach((key, count) -> cell(name(key)).stored(count));
			return changed;
		});
	}

	private <T> T locked(Set<String> names, Supplier<T> work) {
		// in the order of names, so that two imports cannot wait for each other
		List<ReentrantLock> locks = names.stream().sorted().map((name) -> cell(name).lock).toList();
		locks.forEach(ReentrantLock::lock);
		try {
			this.shard.requireHeld();
			return work.get();
		}
		finally {
			locks.forEach(ReentrantLock::unlock);
		}
	}

	private Cell cell(String name) {
		return this.cells.computeIfAbsent(name, (absent) -> new Cell(Count.ZERO));
	}

	private Count read(String name) {
		Cell cell = cell(name);
		Count count = cell.count;
		if (cell.unsure) {
			Count stored = this.cache.get(key(name), Count.class);
			count = (stored != null) ? stored : Count.ZERO;
			cell.stored(count);
		}
		return count;
	}

	private String key(String name) {
		return "count:" + this.shard.id() + ":" + name;
	}

	private String name(String key) {
		return key.substring(key("").length());
	}

	private static final class Cell {

		private final ReentrantLock lock = new ReentrantLock();

		/** The last count that was read, or whose write was acknowledged. */
		private volatile Count count;

		/** Whether another count may be stored. Guarded by the lock. */
		private boolean unsure;

		Cell(Count count) {
			this.count = count;
		}

		void stored(Count count) {
			this.count = count;
			this.unsure = false;
		}

	}

}
