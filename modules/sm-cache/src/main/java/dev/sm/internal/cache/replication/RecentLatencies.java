package dev.sm.internal.cache.replication;

import java.util.Arrays;

/**
 * Estimates the 95th percentile of recent read latencies. A read that takes longer is
 * hedged. Thread-safe.
 */
final class RecentLatencies {

	private static final int SIZE = 512;

	private static final int UPDATE_EVERY = 32;

	private final long[] samplesNanos = new long[SIZE];

	/** All samples so far. An {@code int} would overflow within days on a busy pool. */
	private long count;

	private volatile long p95Nanos;

	/**
	 * @param initialNanos the assumed latency before the first request, in nanoseconds
	 */
	RecentLatencies(long initialNanos) {
		this.p95Nanos = initialNanos;
	}

	synchronized void record(long nanos) {
		this.samplesNanos[Math.floorMod(this.count, SIZE)] = nanos;
		this.count++;
		if (this.count % UPDATE_EVERY == 0) {
			long[] sortedNanos = Arrays.copyOf(this.samplesNanos, (int) Math.min(this.count, SIZE));
			Arrays.sort(sortedNanos);
			this.p95Nanos = sortedNanos[(int) Math.ceil(sortedNanos.length * 0.95) - 1];
		}
	}

	/** Returns the estimate in nanoseconds. */
	long p95Nanos() {
		return this.p95Nanos;
	}

}
