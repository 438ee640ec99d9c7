package dev.sm.internal.state.table;

import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import dev.sm.internal.fence.OpenTransactions.Outcome;
import dev.sm.internal.state.key.StateKey;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * In-memory cache of state rows, which evicts the least recently used rows when it is
 * full. Each row is cached for one ownership of its shard, which is represented by one
 * {@link Shard} object. An instance that loses a shard and gets it back therefore does
 * not see stale rows. The cache also tracks the reads and writes in progress, so that a
 * slow read or write cannot replace a newer row with a stale row. Thread-safe.
 */
public final class StateCache {

	/** The estimated heap usage of one entry, excluding its key and value. */
	private static final int OVERHEAD_BYTES = 300;

	/**
	 * The estimated heap usage per byte of a value's JSON. The estimate covers the JSON
	 * itself and the objects that are deserialized from it.
	 */
	private static final int HEAP_PER_JSON_BYTE = 4;

	/**
	 * The marker entry for a key that is in doubt: its last write has an unknown outcome,
	 * for example because the connection broke. That write may still commit, so reads of
	 * the key are not cached until a later write has committed.
	 */
	private static final CachedRow IN_DOUBT = new CachedRow(null, StateRow.ABSENT, false);

	/**
	 * The generation of a read that began during a write. No key ever has this
	 * generation, so the result of such a read is never cached.
	 */
	private static final long STALE_GENERATION = -1;

	/** The cached rows, with the least recently used one first. */
	private final Map<StateKey, CachedRow> rows = new LinkedHashMap<>(16, 0.75f, true);

	/** The keys that are being read from the table or written right now. */
	private final Map<StateKey, KeyActivity> inProgress = new HashMap<>();

	private final long capacityBytes;

	private final BooleanSupplier usable;

	/** The estimated heap usage of all cached rows. */
	private long usedBytes;

	/**
	 * Creates an empty cache.
	 * @param capacityBytes how much heap all cached rows together may use
	 * @param usable returns whether the database is known to be the same one from which
	 * the rows were read. While it returns false, every lookup is a miss
	 */
	public StateCache(long capacityBytes, BooleanSupplier usable) {
		this.capacityBytes = capacityBytes;
		this.usable = usable;
	}

	/**
	 * Returns the row that was cached for a key under the given ownership of its shard,
	 * or {@code null} if there is no such row or the row is not
	 * {@linkplain CachedRow#verified() verified}.
	 */
	public synchronized @Nullable StateRow get(StateKey key, Shard shard) {
		CachedRow cached = find(key, shard);
		return (cached != null && cached.verified()) ? cached.row() : null;
	}

	/**
	 * Returns the row that was cached for a key under the given ownership of its shard,
	 * even if the row is not verified and so may differ from the table. Use the result
	 * only for a conditional write, which fails if the stored row differs.
	 */
	public synchronized @Nullable StateRow getUnverified(StateKey key, Shard shard) {
		CachedRow cached = find(key, shard);
		return (cached != null) ? cached.row() : null;
	}

	private @Nullable CachedRow find(StateKey key, Shard shard) {
		CachedRow cached = this.rows.get(key);
		// Guarantee S1: a row from an earlier ownership of the shard may be stale,
		// because another owner may have updated the key in between.
		// Guarantee S6: unless the database was checked recently, it may have failed over
		// to a server that does not have the cached value.
		return (cached != null && shard.equals(cached.shard()) && this.usable.getAsBoolean()) ? cached : null;
	}

	/**
	 * Removes all rows, and prevents the reads and writes in progress from caching their
	 * results.
	 * @param discardCopies discards the live objects that may have copied a row. It runs
	 * before any thread can use the cache again. Otherwise a live object could load the
	 * new row in an update, and overwrite it with a stale copy
	 */
	public synchronized void clear(Runnable discardCopies) {
		this.inProgress.values().forEach((activity) -> activity.generation++);
		List.copyOf(this.rows.keySet()).forEach(this::invalidate);
		discardCopies.run();
	}

	/** Whether a key is in doubt, because the outcome of its last write is unknown. */
	public synchronized boolean isInDoubt(StateKey key) {
		return IN_DOUBT.equals(this.rows.get(key));
	}

	public synchronized boolean isBeingWritten(StateKey key) {
		KeyActivity activity = this.inProgress.get(key);
		return activity != null && activity.writers > 0;
	}

	/**
	 * Reads a row with the given loader, and caches it. The row is not cached if a write
	 * of the key has overlapped with the read or is in doubt, because the row may then be
	 * stale.
	 */
	public StateRow load(StateKey key, Shard shard, Supplier<StateRow> loader) {
		Access read = beginRead(key);
		StateRow row = null;
		try {
			row = loader.get();
			return row;
		}
		finally {
			endRead(read, shard, row);
		}
	}

	private synchronized Access beginRead(StateKey key) {
		KeyActivity activity = this.inProgress.computeIfAbsent(key, (same) -> new KeyActivity());
		activity.readers++;
		return new Access(key, activity, (activity.writers == 0) ? activity.generation : STALE_GENERATION);
	}

	private synchronized void endRead(Access read, Shard shard, @Nullable StateRow row) {
		read.activity.readers--;
		if (row != null && read.generation == read.activity.generation && !isInDoubt(read.key)) {
			put(read.key, new CachedRow(shard, row, true));
		}
		untrackIfIdle(read);
	}

	/**
	 * Records that a row is about to be written. Until the caller passes the result to
	 * {@link #endWrite}, no read of the key is cached.
	 */
	public synchronized Access beginWrite(StateKey key) {
		KeyActivity activity = this.inProgress.computeIfAbsent(key, (same) -> new KeyActivity());
		activity.writers++;
		activity.generation++;
		return new Access(key, activity, activity.generation);
	}

	/**
	 * Records that a write has obtained the database lock on its row. Writes commit in
	 * the order in which they obtain that lock, so this write now counts as the latest
	 * write of the key, even if other writes began after it.
	 */
	public synchronized void markRowLocked(Access write) {
		write.generation = ++write.activity.generation;
	}

	/**
	 * Removes the cached row of a key, so that its readers go to the database. A key that
	 * is in doubt stays marked as such.
	 */
	public synchronized void invalidate(StateKey key) {
		if (!isInDoubt(key)) {
			put(key, null);
		}
	}

	/**
	 * Records the end of a write. The written row is cached only if the write has
	 * committed, it is the latest write of the key, and no other write of the key is in
	 * progress. An unknown outcome marks the key as in doubt. In all other cases the
	 * cached row is removed.
	 * @param written the row that the table contains if the write has committed, or
	 * {@code null} if that row is unknown
	 */
	public synchronized void endWrite(Access write, Outcome outcome, @Nullable CachedRow written) {
		write.activity.writers--;
		if (outcome == Outcome.UNKNOWN) {
			put(write.key, IN_DOUBT);
		}
		else if (outcome == Outcome.COMMITTED && write.generation == write.activity.generation
				&& write.activity.writers == 0) {
			put(write.key, written);
		}
		else {
			invalidate(write.key);
		}
		untrackIfIdle(write);
	}

	/** Stops tracking a key once its last read or write has ended. */
	private void untrackIfIdle(Access access) {
		if (access.activity.readers + access.activity.writers == 0) {
			this.inProgress.remove(access.key);
		}
	}

	/**
	 * Replaces the entry of a key, or removes the entry if the argument is {@code null}.
	 * Then evicts the least recently used entries until the cache is within its capacity.
	 */
	private void put(StateKey key, @Nullable CachedRow cached) {
		this.usedBytes -= estimateBytes(key, this.rows.remove(key));
		if (cached == null || estimateBytes(key, cached) > this.capacityBytes) {
			return;
		}
		this.rows.put(key, cached);
		this.usedBytes += estimateBytes(key, cached);
		Iterator<Map.Entry<StateKey, CachedRow>> eldest = this.rows.entrySet().iterator();
		while (this.usedBytes > this.capacityBytes) {
			Map.Entry<StateKey, CachedRow> entry = eldest.next();
			this.usedBytes -= estimateBytes(entry.getKey(), entry.getValue());
			eldest.remove();
		}
	}

	private static long estimateBytes(StateKey key, @Nullable CachedRow cached) {
		return (cached != null)
				? OVERHEAD_BYTES + 2L * key.key().length() + (long) HEAP_PER_JSON_BYTE * cached.row().jsonBytes() : 0;
	}

	/**
	 * An entry of the cache.
	 *
	 * @param shard the ownership of the shard under which the row was cached. Lookups
	 * under any other ownership ignore the row
	 * @param verified whether the row is known to match the table. This is false for a
	 * row that was written in a transaction that also ran application code, because a
	 * rollback to a savepoint may have undone the write without sm noticing
	 */
	public record CachedRow(@Nullable Shard shard, StateRow row, boolean verified) {
	}

	/** Handle for one read or write of a key, from its beginning to its end. */
	public static final class Access {

		private final StateKey key;

		private final KeyActivity activity;

		/**
		 * The generation of the key when this access began, or when it locked the row. If
		 * the key has a different generation when the access ends, another write has
		 * intervened or the cache was cleared, so the result is not cached.
		 */
		private long generation;

		private Access(StateKey key, KeyActivity activity, long generation) {
			this.key = key;
			this.activity = activity;
			this.generation = generation;
		}

	}

	/** Counts the reads and writes of one key that are in progress. */
	private static final class KeyActivity {

		private int readers;

		private int writers;

		/**
		 * Incremented whenever a write of the key begins or obtains the row lock, and
		 * when the cache is cleared.
		 */
		private long generation;

	}

}
