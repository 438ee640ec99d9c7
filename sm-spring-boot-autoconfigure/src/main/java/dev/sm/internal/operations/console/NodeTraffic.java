package dev.sm.internal.operations.console;

import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;

import dev.sm.internal.cache.CacheListener;
import org.jspecify.annotations.Nullable;

/**
 * Listener that counts the commands from pools to their nodes, by duration. Thread-safe.
 */
public final class NodeTraffic implements CacheListener {

	private static final int BUCKETS_PER_DOUBLING = 4;

	private static final int BUCKETS = BUCKETS_PER_DOUBLING * 48;

	private final Map<String, Map<String, AtomicLongArray>> counts = new ConcurrentHashMap<>();

	@Override
	public void onCommand(String pool, String node, String operation, Outcome outcome, long nanos) {
		// Called for every command: get never locks, but computeIfAbsent may.
		Map<String, AtomicLongArray> nodes = this.counts.get(pool);
		if (nodes == null) {
			nodes = this.counts.computeIfAbsent(pool, (any) -> new ConcurrentHashMap<>());
		}
		AtomicLongArray buckets = nodes.get(node);
		if (buckets == null) {
			buckets = nodes.computeIfAbsent(node, (any) -> new AtomicLongArray(BUCKETS));
		}
		buckets.incrementAndGet(bucket(nanos));
	}

	private static int bucket(long nanos) {
		long clampedNanos = Math.max(nanos, BUCKETS_PER_DOUBLING);
		int doublings = Long.SIZE - 1 - Long.numberOfLeadingZeros(clampedNanos);
		int part = (int) (clampedNanos >> (doublings - 2)) & (BUCKETS_PER_DOUBLING - 1);
		return Math.min(doublings * BUCKETS_PER_DOUBLING + part, BUCKETS - 1);
	}

	/** Returns the middle of a bucket, in milliseconds. */
	private static double bucketMidpointMillis(int bucket) {
		double startNanos = Math.scalb(1.0, bucket / BUCKETS_PER_DOUBLING);
		return startNanos * (1 + (bucket % BUCKETS_PER_DOUBLING + 0.5) / BUCKETS_PER_DOUBLING) / 1e6;
	}

	/**
	 * Returns the counts since the last call.
	 * @return the number of commands, and the 99th percentile of their duration
	 */
	Taken take(String pool, String node) {
		AtomicLongArray buckets = this.counts.getOrDefault(pool, Map.of()).get(node);
		if (buckets == null) {
			return new Taken(0, null);
		}
		long[] taken = new long[BUCKETS];
		Arrays.setAll(taken, (bucket) -> (buckets.get(bucket) != 0) ? buckets.getAndSet(bucket, 0) : 0);
		long sum = Arrays.stream(taken).sum();
		long above = sum / 100;
		for (int bucket = BUCKETS - 1; bucket >= 0 && sum > 0; bucket--) {
			above -= taken[bucket];
			if (above < 0) {
				return new Taken(sum, bucketMidpointMillis(bucket));
			}
		}
		return new Taken(0, null);
	}

	/**
	 * Counted commands.
	 *
	 * @param p99Millis the 99th percentile of their duration, in milliseconds
	 */
	record Taken(long commands, @Nullable Double p99Millis) {
	}

}
