package dev.sm.internal.ownership.planner;

import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Exchange of heavy shards on overloaded participants for lighter ones on others. Each
 * exchange is two moves, so the counts stay the same.
 */
final class ShardSwap {

	/** The number of least loaded participants that are considered for an exchange. */
	private static final int OTHERS = 4;

	private final Model model;

	private final EligibleParticipants takers;

	private final AssignedShards holdings;

	ShardSwap(Model model, EligibleParticipants takers, AssignedShards holdings) {
		this.model = model;
		this.takers = takers;
		this.holdings = holdings;
	}

	/** Whether an exchange is needed. */
	static boolean needed(EligibleParticipants takers) {
		return IntStream.range(0, takers.size()).anyMatch(takers::overloaded);
	}

	boolean run() {
		int most = this.model.shards.length;
		int left = most;
		boolean exchanged = true;
		while (exchanged && left > 0) {
			exchanged = false;
			for (int donor : byLoad().filter(this.takers::overloaded).toArray()) {
				while (this.takers.load[donor] > this.takers.goal(donor) && left > 0 && exchange(donor)) {
					exchanged = true;
					left--;
				}
			}
		}
		return left < most;
	}

	private IntStream byLoad() {
		return IntStream.range(0, this.takers.size())
			.boxed()
			.sorted(Comparator.comparingDouble((i) -> -this.takers.load[i] / this.takers.weight[i]))
			.mapToInt(Integer::intValue);
	}

	private boolean exchange(int donor) {
		int[] all = byLoad().toArray();
		for (int i = all.length - 1; i >= Math.max(0, all.length - OTHERS); i--) {
			if (all[i] != donor && exchange(donor, all[i])) {
				return true;
			}
		}
		return false;
	}

	/**
	 * Exchanges the pair with the largest difference that does not overload the other
	 * side.
	 */
	private boolean exchange(int donor, int other) {
		double fits = Math.min(this.takers.load[donor] - this.takers.even[donor],
				this.takers.goal(other) - this.takers.load[other]);
		List<Integer> light = this.holdings.of(other);
		double best = Rounding.EPSILON;
		int heavyAt = -1;
		int lightAt = -1;
		for (int at = 0; at < this.holdings.of(donor).size(); at++) {
			double heavy = this.holdings.size(donor, at);
			int smallest = lastAtLeast(other, heavy - fits);
			double difference = (smallest >= 0) ? heavy - this.holdings.size(other, smallest) : 0;
			if (difference > best) {
				best = difference;
				heavyAt = at;
				lightAt = smallest;
			}
		}
		if (heavyAt < 0) {
			return false;
		}
		int shard = light.get(lightAt);
		int heavy = this.holdings.of(donor).get(heavyAt);
		this.holdings.move(heavyAt, donor, other);
		this.takers.because(shard, other, heavy);
		this.holdings.move(light.indexOf(shard), other, donor);
		return true;
	}

	/** The smallest of a participant's shards that is no smaller than a limit. */
	private int lastAtLeast(int taker, double limit) {
		int at = this.holdings.atMost(taker, limit);
		boolean exact = at < this.holdings.of(taker).size() && this.holdings.size(taker, at) == limit;
		return exact ? at : at - 1;
	}

}
