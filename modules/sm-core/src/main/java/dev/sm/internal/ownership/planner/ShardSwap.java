package dev.sm.internal.ownership.planner;

import java.util.List;
import java.util.stream.IntStream;

/**
 * Evens out measured loads in a cohort that is balanced by count. It swaps a heavy shard
 * of an overloaded participant, the <em>donor</em>, for a lighter one of another
 * participant, so that the counts stay the same.
 */
final class ShardSwap {

	/** The number of least loaded participants that are considered for an exchange. */
	private static final int MAX_CANDIDATES = 4;

	private final Model model;

	private final EligibleParticipants eligible;

	private final AssignedShards assigned;

	ShardSwap(Model model, EligibleParticipants eligible, AssignedShards assigned) {
		this.model = model;
		this.eligible = eligible;
		this.assigned = assigned;
	}

	static boolean needed(EligibleParticipants eligible) {
		return IntStream.range(0, eligible.size()).anyMatch(eligible::overloaded);
	}

	/** Swaps shards until no swap helps any more, and returns whether any has moved. */
	boolean run() {
		int maxExchanges = this.model.shards.length;
		int left = maxExchanges;
		boolean exchanged = true;
		while (exchanged && left > 0) {
			exchanged = false;
			for (int donor : byLoad().filter(this.eligible::overloaded).toArray()) {
				while (this.eligible.load[donor] > this.eligible.goal(donor) && left > 0 && exchange(donor)) {
					exchanged = true;
					left--;
				}
			}
		}
		return left < maxExchanges;
	}

	private IntStream byLoad() {
		return IntStream.range(0, this.eligible.size())
			.boxed()
			.sorted(this.eligible.mostLoadedFirst())
			.mapToInt(Integer::intValue);
	}

	private boolean exchange(int donor) {
		int[] all = byLoad().toArray();
		for (int i = all.length - 1; i >= Math.max(0, all.length - MAX_CANDIDATES); i--) {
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
		double maxDifference = Math.min(this.eligible.load[donor] - this.eligible.evenShare[donor],
				this.eligible.goal(other) - this.eligible.load[other]);
		// A large shard may fit nowhere, and would then stay beside other large ones. So
		// a second attempt may overload the other participant, as long as its load ends
		// well below the donor's present load.
		double gap = this.eligible.load[donor] * this.eligible.weight[other] / this.eligible.weight[donor]
				- this.eligible.load[other];
		return exchange(donor, other, Rounding.EPSILON, maxDifference)
				|| exchange(donor, other, this.eligible.evenShare[other] / 2, gap * 2 / 3);
	}

	/** Swaps the two shards whose sizes differ the most, within the given bounds. */
	private boolean exchange(int donor, int other, double minDifference, double maxDifference) {
		List<Integer> light = this.assigned.of(other);
		double best = minDifference;
		int heavyAt = -1;
		int lightAt = -1;
		for (int at = 0; at < this.assigned.of(donor).size(); at++) {
			double heavy = this.assigned.size(donor, at);
			int smallest = indexOfSmallestAtLeast(other, heavy - maxDifference);
			double difference = (smallest >= 0) ? heavy - this.assigned.size(other, smallest) : 0;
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
		int heavy = this.assigned.of(donor).get(heavyAt);
		this.assigned.move(heavyAt, donor, other);
		this.eligible.recordExchange(shard, other, heavy);
		this.assigned.move(light.indexOf(shard), other, donor);
		return true;
	}

	/**
	 * Returns the index of a participant's smallest shard that reaches a limit, or -1.
	 */
	private int indexOfSmallestAtLeast(int participant, double limit) {
		int at = this.assigned.indexOfFirstAtMost(participant, limit);
		boolean exact = at < this.assigned.of(participant).size() && this.assigned.size(participant, at) == limit;
		return exact ? at : at - 1;
	}

}
