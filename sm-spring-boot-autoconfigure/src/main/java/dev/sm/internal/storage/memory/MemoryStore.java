package dev.sm.internal.storage.memory;

import java.util.ArrayList;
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
 * Data of a memory node: keys in order, each replaced as a whole.
 * <p>
 * Thanks to a sorted map, a page of a scan costs as much as the page, and a scan can
 * continue after any change. Its {@code compute} may apply a function more than once, but
 * only stores the result for the item that it replaces. So functions here are pure, and
 * every change of a key is atomic. A fenced change holds the lock of the scope's fence,
 * so that no change of an older epoch can follow a raise.
 * <p>
 * Expired items are invisible from the moment of their expiry. They are removed when they
 * are read, and by a clock hand that every write advances by a few keys once TTLs are
 * used. The same hand evicts items that were not read since it last passed (CLOCK, or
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
	private volatile boolean expiring;

	MemoryStore(long maxEntries, LongSupplier clock) {
		this.maxEntries = maxEntries;
		this.clock = clock;
	}

	long maxEntries() {
		return this.maxEntries;
	}

	long now() {
		return this.clock.getAsLong();
	}

	@Nullable Item get(byte[] key) {
		Item item = this.items.get(key);
		if (item == null) {
			return null;
		}
		if (item.expired(now())) {
			remove(key, item);
			return null;
		}
		item.use();
		return item;
	}

	/**
	 * Changes the item of a key.
	 * @param change a pure function of the current item, or {@code null} if there is none
	 */
	<R> R update(byte[] key, Function<@Nullable Item, Change<R>> change) {
		Applied<R> applied = new Applied<>();
		long now = now();
		this.items.compute(key, (ignored, stored) -> {
			Item live = (stored == null || stored.expired(now)) ? null : stored;
			Change<R> result = change.apply(live);
			applied.last = result;
			if (!this.expiring && result.item() != null && result.item().expiresAt() != Item.NEVER) {
				this.expiring = true;
			}
			applied.growth = ((result.item() != null) ? 1 : 0) - ((stored != null) ? 1 : 0);
			return result.item();
		});
		if (this.size.addAndGet(applied.growth) > this.maxEntries || this.expiring) {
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
	<T> Optional<T> fenced(Fence fence, Supplier<T> action) {
		AtomicLong seen = this.fences.computeIfAbsent(fence.scope(), (scope) -> new AtomicLong(fence.epoch()));
		synchronized (seen) {
			boolean highest = seen.accumulateAndGet(fence.epoch(), Math::max) == fence.epoch();
			return highest ? Optional.of(action.get()) : Optional.empty();
		}
	}

	/** Returns the highest epoch seen of each scope. */
	List<Fence> fences() {
		List<Fence> all = new ArrayList<>();
		this.fences.forEach((scope, epoch) -> all.add(new Fence(scope, epoch.get())));
		return all;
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
				step(false);
			}
			while (this.size.get() > this.maxEntries) {
				step(true);
			}
		}
		finally {
			this.handLock.unlock();
		}
	}

	/** Advances the hand by one key, and from the last to the first. */
	private void step(boolean evict) {
		Map.Entry<byte[], Item> entry = (this.hand != null) ? this.items.higherEntry(this.hand)
				: this.items.firstEntry();
		this.hand = (entry != null) ? entry.getKey() : null;
		if (entry == null) {
			return;
		}
		Item item = entry.getValue();
		if (item.expired(now()) || (evict && !item.clearUsed())) {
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
	 * Holder for the result of the last application of a function, which is the valid
	 * one.
	 */
	private static final class Applied<R> {

		private @Nullable Change<R> last;

		private int growth;

	}

}
