package dev.sm.internal.storage.memory;

import java.util.concurrent.TimeUnit;

/**
 * Monotonic clock by which entries of memory nodes expire.
 */
final class MemoryClockDriver {

	private MemoryClockDriver() {
	}

	static long millis() {
		return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
	}

}
