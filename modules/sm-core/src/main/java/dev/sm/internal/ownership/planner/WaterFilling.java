package dev.sm.internal.ownership.planner;

import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;

/**
 * Predicts how many shards each participant will get from the cohorts of a group that are
 * not placed yet. Without that, an early cohort could fill participants that a later
 * cohort depends on.
 * <p>
 * It starts with the current owners, and redistributes each cohort around the others
 * until nothing changes. This is a block coordinate descent on a convex sum, so the
 * totals become as even as possible. Shares that are already even do not change. Mutable;
 * used for one plan.
 */
final class WaterFilling {

	private static final int MAX_PASSES = 100;

	private static final double CONVERGED_FLOW = 1e-6;

	private final Model model;

	private final GroupLoad group;

	private final IdentityHashMap<Cohort, double[]> shares = new IdentityHashMap<>();

	/** For each participant, the sum of its shares of the remaining cohorts. */
	private final double[] expected;

	WaterFilling(Model model, GroupLoad group, List<Cohort> cohorts) {
		this.model = model;
		this.group = group;
		this.expected = new double[model.participants.length];
		for (Cohort cohort : cohorts) {
			int[] current = new EligibleParticipants(model, cohort).current;
			put(cohort, Arrays.stream(current).asDoubleStream().toArray());
		}
		double flow = Double.MAX_VALUE;
		for (int pass = 0; pass < MAX_PASSES && flow > CONVERGED_FLOW; pass++) {
			flow = 0;
			for (Cohort cohort : cohorts) {
				flow = Math.max(flow, redistribute(cohort));
			}
		}
	}

	/**
	 * Spreads one cohort evenly around the others, and returns the largest change of a
	 * share.
	 */
	private double redistribute(Cohort cohort) {
		double[] before = remove(cohort);
		double[] weight = new double[before.length];
		double[] base = new double[before.length];
		double[] room = new double[before.length];
		for (int i = 0; i < before.length; i++) {
			int p = cohort.eligible()[i];
			int free = this.model.room(p);
			weight[i] = this.model.participants[p].weight();
			base[i] = this.group.count(p) + this.expected[p];
			room[i] = (free == Integer.MAX_VALUE) ? Double.POSITIVE_INFINITY : Math.max(0, free - this.expected[p]);
		}
		double[] after = EvenShares.of(cohort.shards().length, weight, base, room);
		put(cohort, after);
		double flow = 0;
		for (int i = 0; i < before.length; i++) {
			flow = Math.max(flow, Math.abs(after[i] - before[i]));
		}
		return flow;
	}

	private void put(Cohort cohort, double[] amounts) {
		this.shares.put(cohort, amounts);
		for (int i = 0; i < amounts.length; i++) {
			this.expected[cohort.eligible()[i]] += amounts[i];
		}
	}

	/** Takes a cohort out of the expected counts, and returns its shares. */
	double[] remove(Cohort cohort) {
		double[] amounts = Objects.requireNonNull(this.shares.remove(cohort));
		for (int i = 0; i < amounts.length; i++) {
			this.expected[cohort.eligible()[i]] -= amounts[i];
		}
		return amounts;
	}

	/**
	 * Returns the expected share of the remaining cohorts on a participant.
	 * @return the number of shards, possibly a fraction
	 */
	double expectedCount(int participant) {
		return Math.max(0, this.expected[participant]);
	}

}
