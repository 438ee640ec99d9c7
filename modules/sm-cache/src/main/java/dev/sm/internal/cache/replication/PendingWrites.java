package dev.sm.internal.cache.replication;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.concurrent.Futures;

/**
 * Tracks the keys that may be outdated on one node, because a write of this instance is
 * in progress there, or was missed. Reads avoid the node for these keys, and
 * {@link MissedWriteRepair} deletes the missed ones.
 * <p>
 * Writes of a key must be registered in the order in which they are sent. They are
 * numbered, because their results may arrive in any order, and only a later write makes
 * up for a missed one. The number of missed keys is limited. After an overflow, every key
 * counts as missed until the node has been cleared. Thread-safe.
 */
public final class PendingWrites {

	/** State of a key on the node. */
	enum State {

		/** The node has executed all writes. */
		KNOWN,

		/** The node has executed all writes that have ended; others are in progress. */
		WRITING,

		/** The node has missed a write. */
		MISSED

	}

	/** Result of a write on the node. */
	public enum End {

		/** The node has executed it. */
		DONE,

		/** The node may not have executed it. */
		MISSED,

		/** No node has executed it. */
		VOID

	}

	private final Map<String, Entry> entries = new LinkedHashMap<>();

	private final int maxMissed;

	private final Hints missedKeys;

	private int missed;

	private boolean overflowed;

	/** Whether all keys are up to date. It lets reads skip the lock in that case. */
	private volatile boolean empty = true;

	public PendingWrites(int maxMissed, Hints missedKeys) {
		this.maxMissed = maxMissed;
		this.missedKeys = missedKeys;
		Hints.Content content = missedKeys.read();
		this.overflowed = content.overflowed();
		content.keys().forEach((key) -> {
			if (this.missed < maxMissed) {
				this.missed += this.entries.computeIfAbsent(key, (any) -> new Entry()).recordMiss(1);
			}
			else {
				this.overflowed = true;
			}
		});
		this.empty = this.entries.isEmpty() && !this.overflowed;
	}

	/**
	 * Registers a write that is being sent.
	 * @return its number, for {@link #endWrite(byte[], long, boolean)}
	 */
	synchronized long beginWrite(byte[] key) {
		this.empty = false;
		Entry entry = this.entries.computeIfAbsent(name(key), (any) -> new Entry());
		entry.pending++;
		return ++entry.lastNumber;
	}

	/**
	 * Records that the node has executed a write, or else may have missed it.
	 * @return whether the node has missed it, so that the key must be removed there
	 */
	boolean endWrite(byte[] key, long number, boolean done) {
		return endWrite(key, number, done ? End.DONE : End.MISSED);
	}

	/**
	 * Records the result of a write.
	 * @return whether the node has missed it, so that the key must be removed there
	 */
	boolean endWrite(byte[] key, long number, End end) {
		List<Wait> finished = new ArrayList<>(0);
		boolean missed = endWrite(name(key), number, end, finished);
		// Complete the futures outside the lock, because that runs their callbacks.
		finished.forEach((wait) -> wait.complete(null));
		return missed;
	}

	private synchronized boolean endWrite(String name, long number, End end, List<Wait> finished) {
		Entry entry = this.entries.get(name);
		if (entry == null) {
			return false;
		}
		entry.pending--;
		for (Iterator<Wait> waits = entry.waits.iterator(); waits.hasNext();) {
			Wait wait = waits.next();
			if (wait.countDown(number)) {
				waits.remove();
				finished.add(wait);
			}
		}
		boolean wasMissed = entry.missed;
		this.missed += switch (end) {
			case DONE -> entry.recordDone(number);
			case MISSED -> entry.recordMiss(number);
			case VOID -> 0;
		};
		if (entry.missed && !wasMissed) {
			this.missedKeys.add(name);
			enforceLimit();
		}
		removeIfSettled(name, entry);
		return entry.missed;
	}

	/** Forgets the oldest missed keys beyond the limit, and records the overflow. */
	private void enforceLimit() {
		for (Iterator<Map.Entry<String, Entry>> iterator = this.entries.entrySet()
			.iterator(); this.missed > this.maxMissed && iterator.hasNext();) {
			Entry oldest = iterator.next().getValue();
			if (oldest.missed) {
				oldest.missed = false;
				this.missed--;
				overflow();
				if (oldest.pending == 0) {
					iterator.remove();
				}
			}
		}
	}

	private void overflow() {
		if (!this.overflowed) {
			this.overflowed = true;
			this.missedKeys.overflow();
		}
	}

	private void removeIfSettled(String name, Entry entry) {
		if (entry.pending == 0 && !entry.missed) {
			this.entries.remove(name);
			if (this.missed == 0 && !this.overflowed) {
				this.missedKeys.clear();
			}
		}
		this.empty = this.entries.isEmpty() && !this.overflowed;
	}

	/** Whether the node has no write in progress, and has missed none. */
	public boolean settled() {
		return this.empty;
	}

	/** Whether a write of the key is in progress on the node, or was missed. */
	boolean mayBeStale(byte[] key) {
		return state(key) != State.KNOWN;
	}

	State state(byte[] key) {
		if (this.empty) {
			return State.KNOWN;
		}
		synchronized (this) {
			Entry entry = this.entries.get(name(key));
			if (this.overflowed || (entry != null && entry.missed)) {
				return State.MISSED;
			}
			return (entry != null) ? State.WRITING : State.KNOWN;
		}
	}

	/**
	 * Returns a future that completes when the writes of these keys that are now in
	 * progress have ended. It does not wait for later ones, so a busy key cannot starve a
	 * read.
	 */
	CompletableFuture<?> whenWritesEnd(List<byte[]> keys) {
		if (this.empty) {
			return CompletableFuture.completedFuture(null);
		}
		List<CompletableFuture<?>> waits = new ArrayList<>();
		synchronized (this) {
			for (byte[] key : keys) {
				Entry entry = this.entries.get(name(key));
				if (entry != null && entry.pending > 0) {
					waits.add(entry.await());
				}
			}
		}
		return Futures.all(waits);
	}

	/**
	 * Picks missed keys to delete, and registers each delete as a write. Keys with a
	 * write in progress are skipped, because the delete would remove their new value.
	 */
	synchronized List<Removal> beginRemovals(int limit) {
		List<Removal> removals = new ArrayList<>();
		for (Map.Entry<String, Entry> each : this.entries.entrySet()) {
			Entry entry = each.getValue();
			if (removals.size() < limit && entry.missed && entry.pending == 0) {
				entry.pending++;
				removals.add(new Removal(each.getKey().getBytes(StandardCharsets.ISO_8859_1), ++entry.lastNumber));
			}
		}
		return removals;
	}

	/**
	 * Whether some missed keys were dropped, so that any value on the node may be
	 * outdated.
	 */
	synchronized boolean overflowed() {
		return this.overflowed;
	}

	/** Called when the node has been cleared. */
	synchronized void onCleared() {
		this.overflowed = false;
		this.empty = this.entries.isEmpty();
		if (this.missed == 0) {
			this.missedKeys.clear();
		}
	}

	/** Returns the number of keys to remove from the node. */
	public synchronized int missed() {
		return this.missed;
	}

	/** Returns a key as text with one character for each byte, for use in a map. */
	static String name(byte[] key) {
		return new String(key, StandardCharsets.ISO_8859_1);
	}

	/** The delete of a missed key, with its number among the writes of that key. */
	record Removal(byte[] key, long number) {

	}

	/**
	 * Future that completes when all writes of a key that were in progress at its
	 * creation have ended.
	 */
	private static final class Wait extends CompletableFuture<Object> {

		private final long lastNumber;

		private int remaining;

		private Wait(long lastNumber, int remaining) {
			this.lastNumber = lastNumber;
			this.remaining = remaining;
		}

		/**
		 * Counts a write that has ended, and returns whether it was the last one awaited.
		 */
		private boolean countDown(long number) {
			if (number > this.lastNumber) {
				return false;
			}
			this.remaining--;
			return this.remaining == 0;
		}

	}

	/** Writes of one key. */
	private static final class Entry {

		private int pending;

		private long lastNumber;

		private long lastDoneNumber;

		private long lastMissedNumber;

		private boolean missed;

		private List<Wait> waits = Collections.emptyList();

		private Wait await() {
			Wait wait = new Wait(this.lastNumber, this.pending);
			if (this.waits.isEmpty()) {
				this.waits = new ArrayList<>();
			}
			this.waits.add(wait);
			return wait;
		}

		/**
		 * Records an executed write. Returns -1 if that makes up for the missed ones, and
		 * otherwise 0, to be added to the number of missed keys.
		 */
		private int recordDone(long number) {
			this.lastDoneNumber = Math.max(this.lastDoneNumber, number);
			if (this.missed && this.lastMissedNumber <= number) {
				this.missed = false;
				return -1;
			}
			return 0;
		}

		/**
		 * Records a missed write, which does not matter if a later one was executed.
		 * Returns 1 if the key now counts as missed and did not before, and otherwise 0.
		 */
		private int recordMiss(long number) {
			this.lastNumber = Math.max(this.lastNumber, number);
			this.lastMissedNumber = Math.max(this.lastMissedNumber, number);
			if (this.missed || number < this.lastDoneNumber) {
				return 0;
			}
			this.missed = true;
			return 1;
		}

	}

}
