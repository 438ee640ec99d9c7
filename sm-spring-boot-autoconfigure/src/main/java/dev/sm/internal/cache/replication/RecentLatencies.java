package dev.sm.internal.cache.replication;

import java.util.Arrays;

/**
 * Estimator of the 95th percentile of recent latencies. Thread-safe.
 */
final class RecentLatencies {

	private static final int SIZE = 512;

	private static final int PERIOD = 32;

	private final long[] last = new long[SIZE];

	private int count;

	private volatile long p95;

	/**
	 * @param first the assumed latency before the first request, in nanoseconds
	 */
	RecentLatencies(long first) {
		this.p95 = first;
	}

	/**
	 * Records the latency of a request.
	 * @param nanos the latency in nanoseconds
	 */
	synchronized void record(long nanos) {
		this.last[this.count % SIZE] = nanos;
		this.count++;
		if (this.count % PERIOD == 0) {
			long[] sorted = Arrays.copyOf(this.last, Math.min(this.count, SIZE));
			Arrays.sort(sorted);
			this.p95 = sorted[(int) Math.ceil(sorted.length * 0.95) - 1];
		}
	}

	/**
	 * Returns the 95th percentile of recent latencies.
	 * @return the latency in nanoseconds
	 */
	long p95() {
		return this.p95;
	}

}
