package dev.sm.internal.ownership.planner;

import java.util.Arrays;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Places a cohort whose shards all have the same weight. Every participant gets its even
 * share, rounded down or up, and only surplus shards move. If loads were measured,
 * {@link ShardSwap} evens them out afterwards, without changing the counts.
 */
final class CountBalance {

	private final Model model;

	private final Cohort cohort;

	private final EligibleParticipants eligible;

	/**
	 * How many of the group's other shards each participant has, or is expected to get.
	 */
	private final double[] base;

	CountBalance(Model model, Cohort cohort) {
		this.model = model;
		this.cohort = cohort;
		this.eligible = new EligibleParticipants(model, cohort);
		this.base = new double[this.eligible.size()];
		Arrays.setAll(this.base, (i) -> {
			int p = this.eligible.participants[i];
			return cohort.group().count(p) + cohort.group().expectedCount(p);
		});
	}

	void place() {
		int n = this.eligible.size();
		double[] room = new double[n];
		int[] total = new int[n];
		long space = 0;
		for (int i = 0; i < n; i++) {
			int free = this.eligible.room(i);
			room[i] = (free == Integer.MAX_VALUE) ? Double.POSITIVE_INFINITY : free;
			total[i] = this.model.held[this.eligible.participants[i]];
			space += free;
		}
		int amount = (int) Math.min(this.cohort.shards().length, space);
		double[] shares = EvenShares.of(amount, this.eligible.weight, this.base, room);
		int[] counts = new Rounding(shares, this.eligible.current, total, this.eligible.zone, this.eligible.zones)
			.round(amount);
		// Guarantee O6: each owner keeps as many of its shards as its share allows.
		// Otherwise shards would move without improving the balance.
		int[] unassigned = keep(counts, shares);
		if (this.cohort.isByCountOnly(this.model)) {
			fill(counts, unassigned);
		}
		else {
			fillByLoad(counts, this.model.largestFirst(unassigned));
		}
	}

	/**
	 * Leaves shards with their owners as far as the counts allow, and returns the others.
	 * Afterwards, {@code counts} says how many shards each participant still lacks.
	 */
	private int[] keep(int[] counts, double[] shares) {
		int[] unassigned = this.eligible.keep(counts);
		for (int shard : unassigned) {
			int i = this.eligible.holder(shard);
			if (i >= 0) {
				this.model.moveReasons.put(shard, Reasons.balance(this.eligible.name(i),
						(int) Math.round(this.base[i]) + this.eligible.current[i], this.base[i] + shares[i]));
			}
		}
		return unassigned;
	}

	private void fill(int[] missing, int[] unassigned) {
		int i = 0;
		for (int shard : unassigned) {
			while (i < missing.length && missing[i] == 0) {
				i++;
			}
			if (i == missing.length) {
				return;
			}
			missing[i]--;
			this.eligible.give(shard, i);
		}
	}

	/** Gives each shard to the least loaded participant that still lacks one. */
	private void fillByLoad(int[] missing, int[] unassigned) {
		Queue<Integer> leastLoaded = new PriorityQueue<>(this.eligible.leastLoadedFirst());
		for (int i = 0; i < missing.length; i++) {
			if (missing[i] > 0) {
				leastLoaded.add(i);
			}
		}
		for (int shard : unassigned) {
			if (leastLoaded.isEmpty()) {
				return;
			}
			int i = leastLoaded.remove();
			this.eligible.give(shard, i);
			missing[i]--;
			if (missing[i] > 0) {
				leastLoaded.add(i);
			}
		}
	}

}
