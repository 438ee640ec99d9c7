package dev.sm.internal.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;

/**
 * The common clock of a simulation: what is to happen, in order of time, and what has
 * happened, as text. Everything random comes from its one seed.
 */
public final class SimulationTimeline {

	private final PriorityQueue<Item> queue = new PriorityQueue<>();

	private final List<String> trace = new ArrayList<>();

	private final Random random;

	private final boolean traced;

	private long nowNanos;

	private long sequence;

	public SimulationTimeline(long seed, boolean traced) {
		this.random = new Random(seed);
		this.traced = traced;
	}

	public long nowNanos() {
		return this.nowNanos;
	}

	public void at(long atNanos, Runnable what) {
		this.queue.add(new Item(Math.max(atNanos, this.nowNanos), ++this.sequence, what));
	}

	public void after(long delayNanos, Runnable what) {
		at(this.nowNanos + delayNanos, what);
	}

	/**
	 * Lets the next thing happen, unless it is later than a limit.
	 * @param limitNanos the limit
	 * @return whether something happened; if not, the limit is now
	 */
	public boolean step(long limitNanos) {
		Item next = this.queue.peek();
		if (next == null || next.atNanos() > limitNanos) {
			// a call that has waited for an owner may have gone beyond the limit
			this.nowNanos = Math.max(this.nowNanos, limitNanos);
			return false;
		}
		this.queue.poll();
		this.nowNanos = next.atNanos();
		next.what().run();
		return true;
	}

	public long between(long from, long to) {
		return from + (long) (this.random.nextDouble() * (to - from));
	}

	public int below(int bound) {
		return this.random.nextInt(bound);
	}

	public boolean chance(double probability) {
		return this.random.nextDouble() < probability;
	}

	public <T> T oneOf(List<T> items) {
		return items.get(this.random.nextInt(items.size()));
	}

	public void note(String who, Object what) {
		if (this.traced) {
			String text = String.valueOf(what).replace('\n', ' ').replace('\t', ' ');
			this.trace.add(String.format("%9.4fs %-6s %s", this.nowNanos / 1e9, who, text));
		}
	}

	boolean isTraced() {
		return this.traced;
	}

	public List<String> trace() {
		return this.trace;
	}

	private record Item(long atNanos, long sequence, Runnable what) implements Comparable<Item> {

		@Override
		public int compareTo(Item other) {
			return (this.atNanos != other.atNanos) ? Long.compare(this.atNanos, other.atNanos)
					: Long.compare(this.sequence, other.sequence);
		}

	}

}
