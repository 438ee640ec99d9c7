package dev.sm.internal.state;

import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

import dev.sm.internal.fence.OpenTransactions.Outcome;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * In-memory cache of state rows, which evicts the least recently used ones when it is
 * full. A row is returned only to the ownership that cached it, which is one
 * {@link Shard} object. So an instance that loses a shard and gets it back does not see
 * its stale rows. The cache also tracks the reads and writes in progress, so that a slow
 * one cannot replace a newer row with an older one. Thread-safe.
 */
final class StateCache {

	/** The estimated heap for one entry, without its key and value. */
	private static final int OVERHEAD_BYTES = 300;

	/**
	 * The estimated heap for each byte of a value's JSON. It covers the JSON itself and
	 * the objects that are deserialized from it.
	 */
	private static final int HEAP_PER_JSON_BYTE = 4;

	/**
	 * The entry of a key whose last write has an unknown outcome, for example because the
	 * connection broke. That write may still commit, so reads of the key are not cached
	 * until a later write has committed.
	 */
	private static final CachedRow IN_DOUBT = new CachedRow(null, StateRow.ABSENT, false);

	/**
	 * The generation of a read that began during a write. It matches no generation of a
	 * key, so the result of that read is never cached.
	 */
	private static final long STALE_GENERATION = -1;

	/** The cached rows, with the least recently used one first. */
	private final Map<StateKey, CachedRow> rows = new LinkedHashMap<>(16, 0.75f, true);

	/** The keys that are being read from the table or written right now. */
	private final Map<StateKey, KeyActivity> inProgress = new HashMap<>();

	private final long capacityBytes;

	private final BooleanSupplier usable;

	/** The estimated heap that all cached rows use. */
	private long usedBytes;

	/**
	 * Creates an empty cache.
	 * @param capacityBytes how much heap all cached rows together may use
	 * @param usable whether the database is known to be the one that the rows came from.
	 * While it is not, every lookup is a miss
	 */
	StateCache(long capacityBytes, BooleanSupplier usable) {
		this.capacityBytes = capacityBytes;
		this.usable = usable;
	}

	/**
	 * Returns the row that this ownership has cached for a key, or {@code null} if there
	 * is none or it is not verified.
	 */
	synchronized @Nullable StateRow get(StateKey key, Shard shard) {
		CachedRow cached = find(key, shard);
		return (cached != null && cached.verified()) ? cached.row() : null;
	}

	/**
	 * Returns the row that this ownership has cached for a key, even if it is not
	 * verified and so may differ from the table. Use it only for a write that compares
	 * the version of the row, and so fails if the row was wrong.
	 */
	synchronized @Nullable StateRow getUnverified(StateKey key, Shard shard) {
		CachedRow cached = find(key, shard);
		return (cached != null) ? cached.row() : null;
	}

	private @Nullable CachedRow find(StateKey key, Shard shard) {
		CachedRow cached = this.rows.get(key);
		return (cached != null && shard.equals(cached.shard()) && this.usable.getAsBoolean()) ? cached : null;
	}

	/**
	 * Removes all rows, and keeps the reads and writes in progress from caching theirs.
	 * @param discardCopies runs before anyone can read a row again. Otherwise a live
	 * object could get the new row in an update, and write its old copy over it
	 */
	synchronized void clear(Runnable discardCopies) {
		this.inProgress.values().forEach((activity) -> activity.generation++);
		List.copyOf(this.rows.keySet()).forEach(this::invalidate);
		discardCopies.run();
	}

	/** Whether a write of a key has ended without telling if it has committed. */
	synchronized boolean isInDoubt(StateKey key) {
		return IN_DOUBT.equals(this.rows.get(key));
	}

	synchronized boolean isBeingWritten(StateKey key) {
		KeyActivity activity = this.inProgress.get(key);
		return activity != null && activity.writers > 0;
	}

	/**
	 * Reads a row with the given loader, and caches it. It is not cached if a write of
	 * the key has overlapped with the read or is in doubt, because the row may then be
	 * stale.
	 */
	StateRow load(StateKey key, Shard shard, Supplier<StateRow> loader) {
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
	synchronized Access beginWrite(StateKey key) {
		KeyActivity activity = this.inProgress.computeIfAbsent(key, (same) -> new KeyActivity());
		activity.writers++;
		activity.generation++;
		return new Access(key, activity, activity.generation);
	}

	/**
	 * Records that a write has obtained the database's lock on its row. That makes it the
	 * latest write of the key so far, even if others began after it: writes commit in the
	 * order in which they get that lock.
	 */
	synchronized void markRowLocked(Access write) {
		write.generation = ++write.activity.generation;
	}

	/**
	 * Removes the cached row of a key, so that its readers go to the database. A key that
	 * is in doubt stays marked as such.
	 */
	synchronized void invalidate(StateKey key) {
		if (!isInDoubt(key)) {
			put(key, null);
		}
	}

	/**
	 * Records the end of a write. Its row is cached only if it has committed, is the
	 * latest write of the key, and no other one is in progress. An unknown outcome marks
	 * the key as in doubt. In all other cases the cached row is removed.
	 * @param written the row that the write leaves if it commits, or {@code null} if that
	 * is not known
	 */
	synchronized void endWrite(Access write, Outcome outcome, @Nullable CachedRow written) {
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
	 * Replaces the entry of a key, or removes it if given {@code null}. Then it evicts
	 * the least recently used entries until the cache is within its capacity.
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
	 * @param shard the ownership that cached the row, and that alone may use it
	 * @param verified whether the row is known to be what the table has. It is false for
	 * a row that was written in a transaction which ran the application's code: a
	 * rollback to a savepoint may have undone the write without sm noticing
	 */
	record CachedRow(@Nullable Shard shard, StateRow row, boolean verified) {
	}

	/** Handle for one read or write of a key, from its beginning to its end. */
	static final class Access {

		private final StateKey key;

		private final KeyActivity activity;

		/**
		 * The generation of the key when this access began, or when it locked the row. If
		 * the key has another one at the end, a write has come in between.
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

		/** Increases whenever a write of the key begins or obtains the row's lock. */
		private long generation;

	}

}
