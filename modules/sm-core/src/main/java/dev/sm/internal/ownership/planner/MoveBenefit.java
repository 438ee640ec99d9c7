package dev.sm.internal.ownership.planner;

/**
 * Estimates how much a move improves the balance, so that the most useful moves come
 * first. The benefit is the shard's size, times the difference in load per weight between
 * its owner and its target before any move.
 */
final class MoveBenefit {

	private final Model model;

	private final double[] load;

	MoveBenefit(Model model) {
		this.model = model;
		this.load = new double[model.participants.length];
		for (int s = 0; s < model.owner.length; s++) {
			if (model.owner[s] >= 0) {
				this.load[model.owner[s]] += model.sizes[s];
			}
		}
	}

	double of(int shard) {
		int to = this.model.target[shard];
		return (to < 0) ? 0 : this.model.sizes[shard] * (level(this.model.owner[shard]) - level(to));
	}

	private double level(int participant) {
		return this.load[participant] / Math.max(this.model.participants[participant].weight(), Rounding.EPSILON);
	}

}
