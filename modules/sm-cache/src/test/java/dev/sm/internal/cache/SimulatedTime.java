package dev.sm.internal.cache;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.random.RandomGenerator;

/**
 * The clock of a simulated world. Everything random comes from its one seed.
 */
public final class SimulatedTime {

	private final PriorityQueue<Item> queue = new PriorityQueue<>(
			Comparator.comparingLong(Item::at).thenComparingLong(Item::sequence));

	private final List<String> trace = new ArrayList<>();

	private final RandomGenerator random;

	private final boolean traced;

	private long now = 1_000_000_000L;

	private long sequence;

	private boolean calm;

	public SimulatedTime(long seed, boolean traced) {
		this(new Random(seed), traced);
	}

	private SimulatedTime(RandomGenerator random, boolean traced) {
		this.random = random;
		this.traced = traced;
	}

	/**
	 * Returns a time in which every random fraction is one half. So nothing unlikely
	 * happens, and each delay is about a millisecond.
	 */
	public static SimulatedTime steady() {
		long onlyHighestBit = Long.MIN_VALUE;
		return new SimulatedTime(() -> onlyHighestBit, false);
	}

	public long now() {
		return this.now;
	}

	public void after(long delay, Runnable task) {
		this.queue.add(new Item(this.now + Math.max(0, delay), ++this.sequence, task));
	}

	public void runUntil(long end) {
		while (!this.queue.isEmpty() && this.queue.peek().at() <= end) {
			Item next = this.queue.remove();
			this.now = next.at();
			next.task().run();
		}
		this.now = Math.max(this.now, end);
	}

	public boolean chance(double probability) {
		return this.random.nextDouble() < probability;
	}

	public int below(int bound) {
		return this.random.nextInt(bound);
	}

	public long between(long from, long to) {
		return from + (long) (this.random.nextDouble() * (to - from));
	}

	/**
	 * Whether something goes wrong that has the given probability, unless all is calm.
	 */
	public boolean mishap(double probability) {
		return !this.calm && chance(probability);
	}

	/** Makes all further delays short, and ends all mishaps. */
	public void calmDown() {
		this.calm = true;
	}

	/** Usually soon; sometimes so late that others have gone on. */
	public long delay() {
		return (this.calm || chance(0.97)) ? between(50_000, 2_000_000) : between(2_000_000, 800_000_000);
	}

	public void note(String who, Object what) {
		if (this.traced) {
			this.trace.add(String.format("%9.4f %s %s", this.now / 1e9, who, String.valueOf(what).replace('\n', ' ')));
		}
	}

	public List<String> trace() {
		return this.trace;
	}

	private record Item(long at, long sequence, Runnable task) {

	}

}
