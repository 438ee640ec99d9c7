package dev.sm.internal.state.keyed;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

import dev.sm.internal.state.StateBuffer;
import dev.sm.internal.state.StateParts;
import org.jspecify.annotations.Nullable;

/**
 * The values of all states in memory for the keys of one shard. They stay encoded, so
 * those of a state that this release does not declare move along, and no caller can
 * change one in place. They are written as a log of records, in which a later record
 * replaces an earlier one. Thread-safe.
 */
public final class KeyedEntries {

	private static final int BUFFER_SIZE = 64 * 1024;

	/** In place of the length of a value. */
	private static final int REMOVED = -1;

	private final Map<Id, byte[]> values = new ConcurrentHashMap<>();

	/** What has changed since a snapshot began; {@code null} without a snapshot. */
	private @Nullable Set<Id> changed;

	private volatile boolean closed;

	byte @Nullable [] get(String state, String key) {
		return this.values.get(new Id(state, key));
	}

	/**
	 * Sets or removes a value, unless it could no longer reach the next owner.
	 * @param allowed is asked at the moment of the change
	 * @return whether the value was changed
	 */
	synchronized boolean put(String state, String key, byte @Nullable [] value, BooleanSupplier allowed) {
		if (this.closed || !allowed.getAsBoolean()) {
			return false;
		}
		Id id = new Id(state, key);
		set(id, value);
		if (this.changed != null) {
			this.changed.add(id);
		}
		return true;
	}

	private void set(Id id, byte @Nullable [] value) {
		if (value != null) {
			this.values.put(id, value);
		}
		else {
			this.values.remove(id);
		}
	}

	public boolean isEmpty() {
		return this.values.isEmpty();
	}

	/** The size of the values. */
	public long bytes() {
		return this.values.values().stream().mapToLong((value) -> value.length).sum();
	}

	/** Refuses all further changes. */
	public synchronized void close() {
		this.closed = true;
	}

	boolean isClosed() {
		return this.closed;
	}

	/** Writes all values. One that changes meanwhile is written as it was or as it is. */
	public void write(OutputStream target) throws IOException {
		write(this.values.keySet(), target);
	}

	/** Writes all values, and notes from now on what changes. */
	public void writeSnapshot(OutputStream target) throws IOException {
		synchronized (this) {
			this.changed = new HashSet<>();
		}
		write(target);
	}

	/** Stops noting what changes. */
	public synchronized void forgetSnapshot() {
		this.changed = null;
	}

	/** Writes what has changed since the latest snapshot began. */
	public synchronized void writeChanges(OutputStream target) throws IOException {
		write(Objects.requireNonNull(this.changed, "there is no snapshot"), target);
	}

	private void write(Set<Id> ids, OutputStream target) throws IOException {
		OutputStream records = new BufferedOutputStream(target, BUFFER_SIZE);
		for (Id id : ids) {
			write(id, this.values.get(id), records);
		}
		records.flush();
	}

	/** Applies records, before the shard is served. */
	public void read(InputStream source) throws IOException {
		read(source, this::set);
	}

	/**
	 * Appends the entries of a shard's state to the states of other shards.
	 * @param targets returns the new state for a key
	 */
	public static void split(StateBuffer state, Function<String, ? extends OutputStream> targets) throws IOException {
		StateParts parts = StateParts.of(state);
		read(new SequenceInputStream(parts.snapshot(), parts.changes()),
				(id, value) -> write(id, value, targets.apply(id.key())));
	}

	private static void write(Id id, byte @Nullable [] value, OutputStream target) throws IOException {
		ByteBuffer head = ByteBuffer
			.allocate(3 * Integer.BYTES + (id.state().length() + id.key().length()) * Character.BYTES);
		for (String text : List.of(id.state(), id.key())) {
			head.putInt(text.length());
			// not UTF-8, which has no bytes for half of a surrogate pair
			text.chars().forEach((each) -> head.putChar((char) each));
		}
		target.write(head.putInt((value != null) ? value.length : REMOVED).array());
		if (value != null) {
			target.write(value);
		}
	}

	private static void read(InputStream source, RecordConsumer consumer) throws IOException {
		DataInputStream records = new DataInputStream(new BufferedInputStream(source, BUFFER_SIZE));
		while (hasMore(records)) {
			Id id = new Id(readText(records).intern(), readText(records));
			int length = records.readInt();
			consumer.accept(id, (length != REMOVED) ? readBytes(records, length) : null);
		}
	}

	private static String readText(DataInputStream records) throws IOException {
		return ByteBuffer.wrap(readBytes(records, records.readInt() * Character.BYTES)).asCharBuffer().toString();
	}

	private static boolean hasMore(InputStream records) throws IOException {
		records.mark(1);
		boolean more = records.read() >= 0;
		records.reset();
		return more;
	}

	private static byte[] readBytes(DataInputStream records, int length) throws IOException {
		byte[] bytes = new byte[length];
		records.readFully(bytes);
		return bytes;
	}

	private interface RecordConsumer {

		void accept(Id id, byte @Nullable [] value) throws IOException;

	}

	/** Comparable, so that keys with equal hash codes cannot make a map slow. */
	private record Id(String state, String key) implements Comparable<Id> {

		@Override
		public int compareTo(Id other) {
			return this.state.equals(other.state) ? this.key.compareTo(other.key) : this.state.compareTo(other.state);
		}

	}

}
