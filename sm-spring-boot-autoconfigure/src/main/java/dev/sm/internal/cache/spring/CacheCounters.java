package dev.sm.internal.cache.spring;

import java.util.concurrent.atomic.LongAdder;

import dev.sm.internal.cache.spring.ShardedCacheManager.Counts;

/**
 * Counters for the statistics of a cache.
 */
final class CacheCounters {

	private final LongAdder hits = new LongAdder();

	private final LongAdder misses = new LongAdder();

	private final LongAdder puts = new LongAdder();

	private final LongAdder evictions = new LongAdder();

	void read(boolean hit) {
		(hit ? this.hits : this.misses).increment();
	}

	void put() {
		this.puts.increment();
	}

	void evicted(long entries) {
		this.evictions.add(entries);
	}

	Counts counts() {
		return new Counts(this.hits.sum(), this.misses.sum(), this.puts.sum(), this.evictions.sum());
	}

}
