package dev.sm.internal.storage.memory;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import dev.sm.storage.Fence;
import org.jspecify.annotations.Nullable;

/**
 * The data of a memory node, which all its clients share. Thread-safe.
 * <p>
 * The keys are in a sorted map, so a scan reads only the keys of its page, and can
 * continue after any change. The map's {@code compute} is atomic, but may call its
 * function more than once. That is why change functions must have no side effects. A
 * fenced change holds the lock of its fence, so that a former owner cannot write after a
 * new owner has raised the epoch.
 * <p>
 * Expired items are invisible from the moment of their expiry. They are removed when they
 * are read, and by a clock hand that every write advances by a few keys once TTLs are
 * used. The same hand evicts items that were not read since it last passed (the CLOCK, or
 * second-chance, algorithm).
 */
final class MemoryStore {

	private static final int STEPS_PER_WRITE = 2;

	private final ConcurrentSkipListMap<byte[], Item> items = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);

	private final ConcurrentHashMap<String, AtomicLong> fences = new ConcurrentHashMap<>();

	private final MemoryMigration.State migration = new MemoryMigration.State();

	private final AtomicLong size = new AtomicLong();

	private final long maxEntries;

	private final LongSupplier clock;

	private final ReentrantLock handLock = new ReentrantLock();

	private byte @Nullable [] hand;

	/**
	 * Whether a key ever had a TTL. Until then, writes need not look for expired keys.
	 */
	private volatile boolean hasSeenTtl;

	MemoryStore(long maxEntries, LongSupplier clock) {
		this.maxEntries = maxEntries;
		this.clock = clock;
	}

	long maxEntries() {
		return this.maxEntries;
	}

	long nowMonotonicMillis() {
		return this.clock.getAsLong();
	}

	@Nullable Item get(byte[] key) {
		Item item = this.items.get(key);
		if (item == null) {
			return null;
		}
		if (item.expired(nowMonotonicMillis())) {
			remove(key, item);
			return null;
		}
		item.markUsed();
		return item;
	}

	/**
	 * Changes the item of a key atomically.
	 * @param change receives the current item, or {@code null} if there is none. It may
	 * be called more than once
	 */
	<R> R update(byte[] key, Function<@Nullable Item, Change<R>> change) {
		Applied<R> applied = new Applied<>();
		long nowMonotonicMillis = nowMonotonicMillis();
		this.items.compute(key, (ignored, stored) -> {
			Item live = (stored == null || stored.expired(nowMonotonicMillis)) ? null : stored;
			Change<R> result = change.apply(live);
			applied.last = result;
			if (!this.hasSeenTtl && result.item() != null
					&& result.item().expiresAtMonotonicMillis() != Item.NEVER_MONOTONIC_MILLIS) {
				this.hasSeenTtl = true;
			}
			int itemsBefore = (stored != null) ? 1 : 0;
			int itemsAfter = (result.item() != null) ? 1 : 0;
			applied.growth = itemsAfter - itemsBefore;
			return result.item();
		});
		if (this.size.addAndGet(applied.growth) > this.maxEntries || this.hasSeenTtl) {
			removeExpiredAndEvict();
		}
		return Objects.requireNonNull(applied.last).result();
	}

	/**
	 * Raises the fence of a scope and runs an action while it is locked, unless a higher
	 * epoch was seen. The fence stays raised even if the action fails.
	 * @param action the action; it must not use fences itself
	 * @return the result of the action, or empty if it did not run
	 */
	<T> Optional<T> runFenced(Fence fence, Supplier<T> action) {
		AtomicLong seen = this.fences.computeIfAbsent(fence.scope(), (scope) -> new AtomicLong(fence.epoch()));
		synchronized (seen) {
			boolean highest = seen.accumulateAndGet(fence.epoch(), Math::max) == fence.epoch();
			return highest ? Optional.of(action.get()) : Optional.empty();
		}
	}

	/** Returns the highest epoch seen of each scope. */
	List<Fence> fences() {
		return this.fences.entrySet().stream().map((seen) -> new Fence(seen.getKey(), seen.getValue().get())).toList();
	}

	/** Returns the records, marks and staged copies. */
	MemoryMigration.State migration() {
		return this.migration;
	}

	/**
	 * Returns the keys from a given one, in order; expired ones may be included.
	 * @return a view that follows later changes
	 */
	NavigableMap<byte[], Item> from(byte[] from, boolean inclusive) {
		return this.items.tailMap(from, inclusive);
	}

	private void removeExpiredAndEvict() {
		// Eviction must happen now; expired items can wait for a later write.
		if (this.size.get() > this.maxEntries) {
			this.handLock.lock();
		}
		else if (!this.handLock.tryLock()) {
			return;
		}
		try {
			for (int i = 0; i < STEPS_PER_WRITE; i++) {
				advanceHand(false);
			}
			while (this.size.get() > this.maxEntries) {
				advanceHand(true);
			}
		}
		finally {
			this.handLock.unlock();
		}
	}

	/**
	 * Advances the clock hand by one key, and removes that key if it has expired or is to
	 * be evicted. After the last key, the hand starts again.
	 */
	private void advanceHand(boolean evict) {
		Map.Entry<byte[], Item> entry = (this.hand != null) ? this.items.higherEntry(this.hand)
				: this.items.firstEntry();
		this.hand = (entry != null) ? entry.getKey() : null;
		if (entry == null) {
			return;
		}
		Item item = entry.getValue();
		if (item.expired(nowMonotonicMillis()) || (evict && !item.clearUsed())) {
			remove(entry.getKey(), item);
		}
	}

	private void remove(byte[] key, Item item) {
		if (this.items.remove(key, item)) {
			this.size.decrementAndGet();
		}
	}

	/**
	 * Result of a change to an item.
	 *
	 * @param item the new item, or {@code null} to remove it
	 */
	record Change<R>(@Nullable Item item, R result) {

	}

	/**
	 * The result of the last call of a change function. If the map calls the function
	 * several times, only that one takes effect.
	 */
	private static final class Applied<R> {

		private @Nullable Change<R> last;

		private int growth;

	}

}
