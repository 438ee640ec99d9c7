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

	/** The number of buckets for each doubling of the duration. */
	private static final int PARTS = 4;

	private static final int BUCKETS = PARTS * 48;

	private final Map<String, Map<String, AtomicLongArray>> counts = new ConcurrentHashMap<>();

	@Override
	public void onCommand(String pool, String node, String operation, Outcome outcome, long nanos) {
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
		long time = Math.max(nanos, PARTS);
		int doublings = Long.SIZE - 1 - Long.numberOfLeadingZeros(time);
		int part = (int) (time >> (doublings - 2)) & (PARTS - 1);
		return Math.min(doublings * PARTS + part, BUCKETS - 1);
	}

	/** Returns the middle of a bucket, in milliseconds. */
	private static double millis(int bucket) {
		double start = Math.scalb(1.0, bucket / PARTS);
		return start * (1 + (bucket % PARTS + 0.5) / PARTS) / 1e6;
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
				return new Taken(sum, millis(bucket));
			}
		}
		return new Taken(0, null);
	}

	/**
	 * Counted commands.
	 *
	 * @param slow the 99th percentile of their duration, in milliseconds
	 */
	record Taken(long commands, @Nullable Double slow) {
	}

}
