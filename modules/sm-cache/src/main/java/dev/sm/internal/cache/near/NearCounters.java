package dev.sm.internal.cache.near;

import java.util.concurrent.atomic.LongAdder;

import dev.sm.cache.NearCacheStatistics;

/**
 * Counters for the statistics of a near cache.
 */
final class NearCounters {

	private final LongAdder hits = new LongAdder();

	private final LongAdder misses = new LongAdder();

	private final LongAdder invalidations = new LongAdder();

	private final LongAdder losses = new LongAdder();

	void recordRead(int found, int missing) {
		this.hits.add(found);
		this.misses.add(missing);
	}

	void recordInvalidation() {
		this.invalidations.increment();
	}

	void recordLoss() {
		this.losses.increment();
	}

	NearCacheStatistics counts() {
		return new NearCacheStatistics(this.hits.sum(), this.misses.sum(), this.invalidations.sum(), this.losses.sum());
	}

}
