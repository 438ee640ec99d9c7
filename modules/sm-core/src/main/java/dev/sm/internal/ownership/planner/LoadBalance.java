package dev.sm.internal.ownership.planner;

import java.util.Arrays;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Places a cohort whose shards may differ in weight. Shards stay with their owners where
 * possible, until {@link OverloadRebalancer} moves them. The others go to the least
 * loaded participant, the largest first (Graham's LPT rule).
 */
final class LoadBalance {

	private final Model model;

	private final Cohort cohort;

	private final EligibleParticipants eligible;

	LoadBalance(Model model, Cohort cohort) {
		this.model = model;
		this.cohort = cohort;
		this.eligible = new EligibleParticipants(model, cohort);
	}

	void place() {
		fill(keep(this.model.largestFirst(this.cohort.shards())));
	}

	/**
	 * Leaves shards with owners that are eligible and have room, and returns the others.
	 */
	private int[] keep(int[] shards) {
		int[] unassigned = new int[shards.length];
		int count = 0;
		for (int shard : shards) {
			int i = this.eligible.holder(shard);
			if (i >= 0 && this.eligible.room(i) > 0) {
				this.eligible.give(shard, i);
				continue;
			}
			unassigned[count++] = shard;
		}
		return Arrays.copyOf(unassigned, count);
	}

	private void fill(int[] unassigned) {
		Queue<Integer> leastLoaded = new PriorityQueue<>(this.eligible.leastLoadedFirst());
		for (int i = 0; i < this.eligible.size(); i++) {
			leastLoaded.add(i);
		}
		for (int shard : unassigned) {
			while (!leastLoaded.isEmpty() && this.eligible.room(leastLoaded.element()) == 0) {
				leastLoaded.remove();
			}
			if (leastLoaded.isEmpty()) {
				return;
			}
			int i = leastLoaded.remove();
			this.eligible.give(shard, i);
			leastLoaded.add(i);
		}
	}

}
