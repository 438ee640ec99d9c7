package dev.sm.internal.state.table;

import java.util.LinkedHashMap;
import java.util.Map;

import dev.sm.internal.state.key.StateKey;

/**
 * Remembers when the latest keys were written, and so tells whether the snapshot of a
 * transaction may lack a key's value. Times are those of {@link System#nanoTime()}.
 * Thread-safe.
 */
final class RecentWrites {

	private final int capacity;

	/** The oldest write comes first. */
	private final Map<StateKey, Long> writtenAtNanos = new LinkedHashMap<>();

	/**
	 * No key that is missing from {@link #writtenAtNanos} was written after this time.
	 */
	private long forgottenUntilNanos;

	RecentWrites(int capacity, long nowNanos) {
		this.capacity = capacity;
		this.forgottenUntilNanos = nowNanos;
	}

	synchronized void recordWrite(StateKey key, long nowNanos) {
		this.writtenAtNanos.remove(key);
		this.writtenAtNanos.put(key, nowNanos);
		if (this.writtenAtNanos.size() > this.capacity) {
			Map.Entry<StateKey, Long> oldest = this.writtenAtNanos.entrySet().iterator().next();
			// Two threads may report their times in the opposite order.
			if (oldest.getValue() - this.forgottenUntilNanos > 0) {
				this.forgottenUntilNanos = oldest.getValue();
			}
			this.writtenAtNanos.remove(oldest.getKey());
		}
	}

	synchronized boolean mayBeWrittenSince(StateKey key, long sinceNanos) {
		return this.writtenAtNanos.getOrDefault(key, this.forgottenUntilNanos) - sinceNanos >= 0;
	}

}
