package dev.sm.internal.operations.console;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

import dev.sm.internal.operations.event.Timeline.Handoffs;

/**
 * Metrics of the last 15 minutes, as a series of samples. Not thread-safe.
 */
final class Samples {

	static final Duration INTERVAL = Duration.ofSeconds(5);

	private static final int MAX_SAMPLES = 180;

	private final Deque<Sample> samples = new ArrayDeque<>();

	private long count = -1;

	private long longestGapMillis;

	private double unserved;

	private long nextSampleAtEpochMillis;

	void add(ConsoleView view, long nowEpochMillis) {
		Handoffs handoffs = view.handoffs();
		this.longestGapMillis = Math.max(this.longestGapMillis, handoffs.longestGapMillis());
		this.unserved = Math.max(this.unserved,
				view.pools().values().stream().mapToDouble((pool) -> pool.unserved()).max().orElse(0));
		if (nowEpochMillis < this.nextSampleAtEpochMillis) {
			return;
		}
		this.nextSampleAtEpochMillis = nowEpochMillis + INTERVAL.toMillis();
		long moved = (this.count < 0) ? 0 : handoffs.count() - this.count;
		this.samples.addLast(new Sample(nowEpochMillis, moved, this.longestGapMillis, 1 - this.unserved));
		if (this.samples.size() > MAX_SAMPLES) {
			this.samples.removeFirst();
		}
		this.count = handoffs.count();
		this.longestGapMillis = 0;
		this.unserved = 0;
	}

	/** The samples, the oldest first. */
	List<Sample> latest() {
		return List.copyOf(this.samples);
	}

	/**
	 * Sample of five seconds.
	 *
	 * @param at their end, in milliseconds since 1970
	 * @param gap the longest time that a shard had no owner, in milliseconds
	 * @param served the share of the cached keys that could be read: 0 to 1
	 */
	record Sample(long at, long handoffs, long gap, double served) {
	}

}
