package dev.sm.internal.ownership.planner;

import java.util.BitSet;
import java.util.DoubleSummaryStatistics;
import java.util.Map;

/**
 * Sizes of shards: their weights, or their measured loads.
 */
final class Sizes {

	/** The minimum size, because an idle shard may become busy again. */
	private static final double MIN_FRACTION_OF_WEIGHT = 0.01;

	private Sizes() {
	}

	/**
	 * Computes the sizes. Loads are scaled so that the total of the measured shards
	 * equals that of their weights. So units do not matter, and shards without a load
	 * count with their weight.
	 * @return the sizes, each more than 0; the weights themselves if nothing was measured
	 */
	static double[] of(ShardLayout layout, Map<String, Double> loads) {
		double weight = 0;
		double total = 0;
		for (int s = 0; s < layout.shards.length && !loads.isEmpty(); s++) {
			Double load = loads.get(layout.shards[s].id());
			if (load != null) {
				weight += layout.weights[s];
				total += load;
			}
		}
		if (weight == 0) {
			return layout.weights;
		}
		double[] sizes = layout.weights.clone();
		for (int s = 0; s < sizes.length && total > 0; s++) {
			Double load = loads.get(layout.shards[s].id());
			if (load != null) {
				sizes[s] = Math.max(load * (weight / total), sizes[s] * MIN_FRACTION_OF_WEIGHT);
			}
		}
		return sizes;
	}

	/**
	 * Returns the shards that are each larger than any participant's even share. They
	 * must also be over twice the group's mean size. Otherwise every shard would be hot
	 * in a group with fewer shards than participants.
	 */
	static BitSet hot(Model model) {
		BitSet hot = new BitSet();
		if (!model.hasLoads() && model.layout.isUniform()) {
			return hot;
		}
		DoubleSummaryStatistics active = model.activeWeights();
		double[] total = new double[model.layout.counted.length];
		int[] count = new int[total.length];
		for (int s = 0; s < model.sizes.length; s++) {
			total[model.layout.group[s]] += model.sizes[s];
			count[model.layout.group[s]]++;
		}
		double largestPart = active.getMax() / active.getSum();
		for (int s = 0; s < model.sizes.length && active.getCount() > 1; s++) {
			int group = model.layout.group[s];
			double share = Math.max(total[group] * largestPart, 2 * total[group] / count[group]);
			hot.set(s, model.sizes[s] > share * (1 + model.request.options().tolerance()));
		}
		return hot;
	}

}
