package dev.sm.internal.ownership.planner;

import java.util.ArrayList;
import java.util.List;

import org.jspecify.annotations.Nullable;

/**
 * Places the cohorts of one group, and tracks how much of the group each participant has
 * been given. Its arrays are created on first use and released after the last cohort, to
 * save memory if there are many groups. Mutable; used for one plan.
 */
final class GroupLoad {

	/**
	 * Limits the rounds of rebalancing, in which each cohort reacts to the others' moves.
	 */
	private static final int MAX_ROUNDS = 16;

	private final int participants;

	private int @Nullable [] count;

	private double @Nullable [] load;

	private final List<Cohort> cohorts = new ArrayList<>();

	/** The expected shares of the remaining cohorts, if several are balanced by count. */
	private @Nullable WaterFilling forecast;

	private int placedCohorts;

	GroupLoad(int participants) {
		this.participants = participants;
	}

	void add(int participant, double size) {
		change(participant, 1, size);
	}

	void remove(int participant, double size) {
		change(participant, -1, -size);
	}

	void change(int participant, int shards, double size) {
		if (this.count == null || this.load == null) {
			this.count = new int[this.participants];
			this.load = new double[this.participants];
		}
		this.count[participant] += shards;
		this.load[participant] += size;
	}

	/** Returns how many of the group's shards a participant was assigned. */
	int count(int participant) {
		return (this.count != null) ? this.count[participant] : 0;
	}

	/** Returns the total size of these shards. */
	double load(int participant) {
		return (this.load != null) ? this.load[participant] : 0;
	}

	/**
	 * Returns the expected share of the remaining cohorts on a participant.
	 * @return the number of shards, possibly a fraction; 0 for groups that are not
	 * balanced by count
	 */
	double expectedCount(int participant) {
		return (this.forecast != null) ? this.forecast.expectedCount(participant) : 0;
	}

	/** Registers a cohort. All must be registered before the first is placed. */
	void expect(Cohort cohort) {
		this.cohorts.add(cohort);
	}

	void place(Model model, Cohort cohort) {
		if (this.placedCohorts == 0 && cohort.counted() && this.cohorts.size() > 1) {
			this.forecast = new WaterFilling(model, this, this.cohorts);
		}
		if (this.forecast != null) {
			this.forecast.remove(cohort);
		}
		if (cohort.counted()) {
			new CountBalance(model, cohort).place();
		}
		else {
			new LoadBalance(model, cohort).place();
		}
		this.placedCohorts++;
		if (this.placedCohorts == this.cohorts.size()) {
			finish(model);
			this.count = null;
			this.load = null;
			this.forecast = null;
		}
	}

	/** Cancels needless moves and evens out the loads, once all cohorts are placed. */
	private void finish(Model model) {
		if (this.forecast != null) {
			new MoveCycleElimination(model, this, this.cohorts).undo();
		}
		if (this.cohorts.get(0).isByCountOnly(model)) {
			return;
		}
		boolean moved = true;
		for (int round = 0; moved && round < MAX_ROUNDS; round++) {
			moved = false;
			for (Cohort cohort : this.cohorts) {
				moved |= rebalance(model, cohort);
			}
			moved &= this.cohorts.size() > 1;
		}
	}

	/**
	 * Evens out the loads with one cohort's shards, and returns whether any has moved.
	 */
	private static boolean rebalance(Model model, Cohort cohort) {
		EligibleParticipants eligible = new EligibleParticipants(model, cohort);
		if (cohort.counted()) {
			return ShardSwap.needed(eligible)
					&& new ShardSwap(model, eligible, new AssignedShards(model, cohort, eligible)).run();
		}
		return OverloadRebalancer.needed(eligible)
				&& new OverloadRebalancer(eligible, new AssignedShards(model, cohort, eligible)).run();
	}

}
