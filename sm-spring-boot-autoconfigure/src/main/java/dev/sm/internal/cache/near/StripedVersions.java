package dev.sm.internal.cache.near;

import java.util.Arrays;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Version counters that detect whether a key has changed while it was read. Many keys
 * share a counter, so a change may also be reported for a key that has not changed.
 * Thread-safe.
 */
final class StripedVersions {

	private static final int COUNT = 1 << 12;

	private final AtomicIntegerArray counters = new AtomicIntegerArray(COUNT);

	/** Returns the version of a key, to be compared after the key was read. */
	int token(byte[] key) {
		return this.counters.get(index(key));
	}

	void changed(byte[] key) {
		this.counters.incrementAndGet(index(key));
	}

	private static int index(byte[] key) {
		int hash = Arrays.hashCode(key) * 0x9E3779B9;
		return (hash ^ (hash >>> 16)) & (COUNT - 1);
	}

}
