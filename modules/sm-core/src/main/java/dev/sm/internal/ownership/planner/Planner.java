package dev.sm.internal.ownership.planner;

import java.util.Arrays;
import java.util.List;

/**
 * Assigns shards to participants. The same request always gives the same plan, whatever
 * the order of its collections. Planning again with the targets as owners moves nothing.
 * Thread-safe.
 * <p>
 * First, {@link Pins} places the shards that are bound to a participant. {@link Cohorts}
 * divides the rest by who may own them. Where a group's shards have equal weights,
 * {@link CountBalance} places them, and {@link ShardSwap} evens out their measured loads.
 * Otherwise {@link LoadBalance} and {@link OverloadRebalancer} do so. Finally,
 * {@link PlanAssembler} lists the moves.
 */
public final class Planner {

	/** The maximum number of rounds, enough for cohorts that affect each other. */
	private static final int MAX_ROUNDS = 8;

	public Plan plan(PlanRequest request) {
		Model model = new Model(request);
		boolean settled = place(model);
		// Cohorts and hot shards affect each other, so plan again from the result until
		// it is stable. Otherwise the next plan would move shards once more.
		for (int round = 0; !settled && round < MAX_ROUNDS; round++) {
			Model later = model.afterMoves();
			place(later);
			settled = Arrays.equals(later.target, model.target);
			model.adoptTargets(later);
		}
		return new PlanAssembler(model).plan();
	}

	/**
	 * Places all shards.
	 * @return whether the plan is certainly stable, so that no further round is needed
	 */
	private static boolean place(Model model) {
		new Pins(model).place();
		List<Cohort> cohorts = new Cohorts(model).build();
		for (Cohort cohort : cohorts) {
			cohort.group().place(model, cohort);
		}
		keepUnmovable(model);
		return cohorts.size() <= 1 && model.hot.cardinality() <= 1;
	}

	/**
	 * Leaves a shard on its draining owner if nobody else can take it, which is better
	 * than having no owner.
	 */
	private static void keepUnmovable(Model model) {
		int shards = model.target.length;
		for (int shard = 0; shard < shards && model.placed < shards; shard++) {
			int owner = model.owner[shard];
			if (model.target[shard] < 0 && owner >= 0 && model.participants[owner].draining()
					&& model.suits(shard, owner)) {
				model.place(shard, owner);
			}
		}
	}

}
