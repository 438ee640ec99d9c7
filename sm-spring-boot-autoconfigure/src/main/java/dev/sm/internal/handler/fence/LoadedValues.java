package dev.sm.internal.handler.fence;

import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

import dev.sm.internal.handler.fence.OpenTransactions.Outcome;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * The values of durable states that are in memory. A value is here only while it is known
 * to be the latest that was committed, and counts only for the ownership that put it
 * here. Those that were not used for longest make room for others. Thread-safe.
 */
final class LoadedValues {

	private static final int ENTRY_BYTES = 300;

	/** A short text with its array and its reference. */
	private static final int OBJECT_BYTES = 56;

	/** Stands for a key whose last write has an unknown outcome. */
	private static final Loaded IN_DOUBT = new Loaded(null, null, 0, 0);

	private static final long NEVER = -1;

	private final Map<ValueId, Loaded> values = new LinkedHashMap<>(16, 0.75f, true);

	private final Map<ValueId, Activity> active = new HashMap<>();

	private final long capacity;

	private long weight;

	/**
	 * @param capacity the heap for all values, in bytes
	 */
	LoadedValues(long capacity) {
		this.capacity = capacity;
	}

	synchronized @Nullable Loaded get(ValueId id, Shard shard) {
		Loaded loaded = this.values.get(id);
		return (loaded != null && shard.equals(loaded.shard())) ? loaded : null;
	}

	synchronized boolean isInDoubt(ValueId id) {
		return IN_DOUBT.equals(this.values.get(id));
	}

	synchronized boolean isBeingWritten(ValueId id) {
		Activity activity = this.active.get(id);
		return activity != null && activity.writers > 0;
	}

	/** Notes that the database is about to be asked for a value. */
	synchronized Access beginRead(ValueId id) {
		Activity activity = this.active.computeIfAbsent(id, (same) -> new Activity());
		activity.readers++;
		return new Access(id, activity, (activity.writers == 0) ? activity.turn : NEVER);
	}

	/** Keeps what was read, unless a write may have overtaken it. */
	synchronized void endRead(Access read, @Nullable Loaded loaded) {
		read.activity.readers--;
		if (loaded != null && read.turn == read.activity.turn && !isInDoubt(read.id)) {
			put(read.id, loaded);
		}
		leave(read);
	}

	/** Notes that a value is about to change. Until the end, no read is kept. */
	synchronized Access beginWrite(ValueId id) {
		Activity activity = this.active.computeIfAbsent(id, (same) -> new Activity());
		activity.writers++;
		return new Access(id, activity, ++activity.turn);
	}

	/** Notes that a write has the lock of its row, so that all others commit later. */
	synchronized void locked(Access write) {
		write.turn = ++write.activity.turn;
	}

	synchronized boolean isLatest(Access write) {
		return write.turn == write.activity.turn;
	}

	/** Sends the readers of a key to the database. */
	synchronized void unload(ValueId id) {
		if (!isInDoubt(id)) {
			put(id, null);
		}
	}

	/**
	 * @param written the value after a commit, if it is known
	 */
	synchronized void endWrite(Access write, Outcome outcome, @Nullable Loaded written) {
		write.activity.writers--;
		if (outcome == Outcome.UNKNOWN) {
			put(write.id, IN_DOUBT);
		}
		else if (outcome == Outcome.COMMITTED && isLatest(write) && write.activity.writers == 0) {
			put(write.id, written);
		}
		else {
			unload(write.id);
		}
		leave(write);
	}

	private void leave(Access access) {
		if (access.activity.readers + access.activity.writers == 0) {
			this.active.remove(access.id);
		}
	}

	private void put(ValueId id, @Nullable Loaded loaded) {
		this.weight -= weight(id, this.values.remove(id));
		if (loaded == null || weight(id, loaded) > this.capacity) {
			return;
		}
		this.values.put(id, loaded);
		this.weight += weight(id, loaded);
		Iterator<Map.Entry<ValueId, Loaded>> eldest = this.values.entrySet().iterator();
		while (this.weight > this.capacity) {
			Map.Entry<ValueId, Loaded> entry = eldest.next();
			this.weight -= weight(entry.getKey(), entry.getValue());
			eldest.remove();
		}
	}

	private static long weight(ValueId id, @Nullable Loaded loaded) {
		return (loaded != null) ? ENTRY_BYTES + 2L * id.key().length() + loaded.bytes() : 0;
	}

	/** Estimates the heap for the objects that some JSON stands for, in bytes. */
	static long heapOfObjects(byte[] json) {
		long heap = 2L * json.length;
		for (byte each : json) {
			heap += (each == ',' || each == ':' || each == '[') ? OBJECT_BYTES : 0;
		}
		return heap;
	}

	/** Comparable, so that keys with equal hash codes cannot make a map slow. */
	record ValueId(String state, String key) implements Comparable<ValueId> {

		@Override
		public int compareTo(ValueId other) {
			return this.state.equals(other.state) ? this.key.compareTo(other.key) : this.state.compareTo(other.state);
		}

	}

	/**
	 * What a key has in the database.
	 *
	 * @param value {@code null} if it has no value; its bytes if a caller could change it
	 * @param version the version of its row; 0 if it has none
	 * @param bytes the heap that the value takes
	 */
	record Loaded(@Nullable Shard shard, @Nullable Object value, long version, long bytes) {

	}

	/** Read or write that is under way. */
	static final class Access {

		private final ValueId id;

		private final Activity activity;

		private long turn;

		private Access(ValueId id, Activity activity, long turn) {
			this.id = id;
			this.activity = activity;
			this.turn = turn;
		}

	}

	/** All reads and writes of one key that are under way. */
	private static final class Activity {

		private int readers;

		private int writers;

		private long turn;

	}

}
