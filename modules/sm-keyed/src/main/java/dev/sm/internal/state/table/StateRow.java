package dev.sm.internal.state.table;

import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;

import org.jspecify.annotations.Nullable;

/**
 * The content of one row of the state table: a key's value as JSON, its version, and the
 * time of its last write. Thread-safe.
 */
public final class StateRow {

	/** Stands for a key that has no row. Its version is 0, which no real row has. */
	public static final StateRow ABSENT = new StateRow(0, null, 0);

	/**
	 * The source of row versions. They increase within a JVM, so a write that the network
	 * has delayed is recognized by its lower version. They start at a random number, so
	 * that different JVMs practically never use the same version. A counter in each row
	 * would repeat versions after a deletion or a rollback.
	 */
	private static final AtomicLong VERSIONS = new AtomicLong(ThreadLocalRandom.current().nextLong(1, 1L << 62));

	/** Changes with each write, so that an update can detect a concurrent one. */
	public final long version;

	/** The value as JSON, or {@code null} if the key has no value. */
	public final byte @Nullable [] json;

	/** When the value was written, in milliseconds since 1970. Expiry counts from it. */
	public final long writtenAtEpochMillis;

	/**
	 * The deserialized value, kept so that later readers need not parse the JSON again.
	 * It stays {@code null} for a mutable value, of which each reader needs its own copy.
	 */
	public volatile @Nullable Object immutableValue;

	/**
	 * Whether the JSON has fields that this release lacks. It is set before the value is
	 * passed to an update.
	 */
	public volatile boolean hasUnknownFields;

	public StateRow(long version, byte @Nullable [] json, long writtenAtEpochMillis) {
		this.version = version;
		this.json = json;
		this.writtenAtEpochMillis = writtenAtEpochMillis;
	}

	public static long nextVersion() {
		return VERSIONS.incrementAndGet();
	}

	/**
	 * Whether a value has gone, or has changed while its time has not, as SQL leaves it.
	 */
	public boolean isCorrectionOf(StateRow known) {
		if (known.json == null) {
			return false;
		}
		return this.json == null
				|| (this.writtenAtEpochMillis == known.writtenAtEpochMillis && !Arrays.equals(this.json, known.json));
	}

	/**
	 * Whether this row was written before a known one, as after a failover that has lost
	 * commits.
	 */
	public boolean isOlderThan(StateRow known) {
		return known.json != null && this.writtenAtEpochMillis < known.writtenAtEpochMillis;
	}

	public int jsonBytes() {
		return (this.json != null) ? this.json.length : 0;
	}

}
