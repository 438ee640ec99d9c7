package dev.sm.internal.state;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Remembers when the latest keys were written, and so tells whether the snapshot of a
 * transaction may lack a key's value. Times are those of {@link System#nanoTime()}.
 * Thread-safe.
 */
final class RecentWrites {

	private final int capacity;

	/** The oldest write comes first. */
	private final Map<StateKey, Long> times = new LinkedHashMap<>();

	/** No key that is missing from {@link #times} was written after this time. */
	private long forgottenUntil;

	RecentWrites(int capacity, long now) {
		this.capacity = capacity;
		this.forgottenUntil = now;
	}

	synchronized void written(StateKey key, long now) {
		this.times.remove(key);
		this.times.put(key, now);
		if (this.times.size() > this.capacity) {
			Map.Entry<StateKey, Long> oldest = this.times.entrySet().iterator().next();
			// Two threads may report their times in the opposite order.
			if (oldest.getValue() - this.forgottenUntil > 0) {
				this.forgottenUntil = oldest.getValue();
			}
			this.times.remove(oldest.getKey());
		}
	}

	synchronized boolean mayBeWrittenSince(StateKey key, long time) {
		return this.times.getOrDefault(key, this.forgottenUntil) - time >= 0;
	}

}
