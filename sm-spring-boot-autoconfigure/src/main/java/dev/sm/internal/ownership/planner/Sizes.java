package dev.sm.internal.ownership.planner;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.shard.ShardLoad;
import dev.sm.shard.ShardSpec;

/**
 * Sizes of shards: their weights, or their measured loads.
 *
 * @param mean the mean over all metrics, by shard
 * @param metrics the size by each metric, by metric and shard; only the mean if there is
 * one metric or none
 */
record Sizes(double[] mean, double[][] metrics, String[] names) {

	/** The minimum size, because an idle shard may become busy again. */
	private static final double MIN_FRACTION_OF_WEIGHT = 0.01;

	/**
	 * Computes the sizes. Each metric is scaled so that the total of the measured shards
	 * equals that of their weights. So units do not matter, and shards without a load
	 * count with their weight.
	 * @return the sizes, each more than 0
	 */
	static Sizes of(ShardLayout layout, PlanRequest request) {
		Set<String> names = new TreeSet<>();
		if (!request.loads().isEmpty()) {
			for (ShardSpec shard : layout.shards) {
				names.addAll(load(request, shard).metrics().keySet());
			}
		}
		String[] all = names.toArray(new String[0]);
		if (all.length == 0) {
			return new Sizes(layout.weights, new double[][] { layout.weights }, new String[] { "weight" });
		}
		double[][] metrics = new double[all.length][];
		Arrays.setAll(metrics, (m) -> scaled(layout, request, all[m]));
		return new Sizes((all.length == 1) ? metrics[0] : mean(metrics), metrics, all);
	}

	private static double[] scaled(ShardLayout layout, PlanRequest request, String metric) {
		double[] sizes = layout.weights.clone();
		double weight = 0;
		double total = 0;
		for (int s = 0; s < sizes.length; s++) {
			ShardLoad load = load(request, layout.shards[s]);
			if (!load.isEmpty()) {
				weight += sizes[s];
				total += load.metrics().getOrDefault(metric, 0.0);
			}
		}
		for (int s = 0; s < sizes.length && total > 0; s++) {
			ShardLoad load = load(request, layout.shards[s]);
			if (!load.isEmpty()) {
				sizes[s] = Math.max(load.metrics().getOrDefault(metric, 0.0) * (weight / total),
						sizes[s] * MIN_FRACTION_OF_WEIGHT);
			}
		}
		return sizes;
	}

	private static ShardLoad load(PlanRequest request, ShardSpec shard) {
		return request.loads().getOrDefault(shard.id(), ShardLoad.none());
	}

	private static double[] mean(double[][] metrics) {
		double[] mean = new double[metrics[0].length];
		for (int s = 0; s < mean.length; s++) {
			for (double[] metric : metrics) {
				mean[s] += metric[s] / metrics.length;
			}
		}
		return mean;
	}

	/** Whether there are several metrics, so that the mean is not sufficient. */
	boolean several() {
		return this.metrics.length > 1;
	}

	/** Returns the shards that exceed any participant's even share alone. */
	BitSet hot(Model model) {
		BitSet hot = new BitSet();
		if (this.mean == model.layout.weights && model.layout.isUniform()) {
			return hot;
		}
		double weight = 0;
		double largest = 0;
		int active = 0;
		for (Participant participant : model.participants) {
			if (!participant.draining() && participant.weight() > 0) {
				weight += participant.weight();
				largest = Math.max(largest, participant.weight());
				active++;
			}
		}
		for (double[] metric : this.metrics) {
			if (active > 1) {
				hot(model, metric, largest / weight, hot);
			}
		}
		return hot;
	}

	/**
	 * Finds these shards by one metric. With fewer shards than participants, a shard does
	 * not count for that reason alone.
	 */
	private static void hot(Model model, double[] metric, double part, BitSet hot) {
		double[] total = new double[model.layout.counted.length];
		int[] count = new int[total.length];
		for (int s = 0; s < metric.length; s++) {
			total[model.layout.group[s]] += metric[s];
			count[model.layout.group[s]]++;
		}
		for (int s = 0; s < metric.length; s++) {
			int group = model.layout.group[s];
			double share = Math.max(total[group] * part, 2 * total[group] / count[group]);
			if (metric[s] > share * (1 + model.request.options().tolerance())) {
				hot.set(s);
			}
		}
	}

}
