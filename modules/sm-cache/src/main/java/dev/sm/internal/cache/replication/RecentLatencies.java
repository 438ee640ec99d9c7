package dev.sm.internal.cache.replication;

import java.util.Arrays;

/**
 * Estimates the 95th percentile of recent read latencies. A read that takes longer is
 * hedged. Thread-safe.
 */
final class RecentLatencies {

	private static final int SIZE = 512;

	private static final int UPDATE_EVERY = 32;

	private final long[] samples = new long[SIZE];

	/** All samples so far. An {@code int} would overflow within days on a busy pool. */
	private long count;

	private volatile long p95;

	/**
	 * @param initial the assumed latency before the first request, in nanoseconds
	 */
	RecentLatencies(long initial) {
		this.p95 = initial;
	}

	synchronized void record(long nanos) {
		this.samples[Math.floorMod(this.count, SIZE)] = nanos;
		this.count++;
		if (this.count % UPDATE_EVERY == 0) {
			long[] sorted = Arrays.copyOf(this.samples, (int) Math.min(this.count, SIZE));
			Arrays.sort(sorted);
			this.p95 = sorted[(int) Math.ceil(sorted.length * 0.95) - 1];
		}
	}

	/** Returns the estimate in nanoseconds. */
	long p95() {
		return this.p95;
	}

}
