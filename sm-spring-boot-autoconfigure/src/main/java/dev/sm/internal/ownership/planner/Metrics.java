package dev.sm.internal.ownership.planner;

import java.util.Arrays;

/**
 * Assigned load and even share of each participant, for every metric. Mutable; used for
 * one cohort.
 */
final class Metrics {

	private final Model model;

	private final EligibleParticipants eligible;

	private final double[][] load;

	private final double[][] even;

	Metrics(Model model, Cohort cohort, EligibleParticipants eligible) {
		this.model = model;
		this.eligible = eligible;
		this.load = new double[model.sized.metrics().length][eligible.size()];
		this.even = new double[this.load.length][];
		for (int m = 0; m < this.load.length; m++) {
			fill(m, cohort);
		}
	}

	private void fill(int metric, Cohort cohort) {
		double[] sizes = this.model.sized.metrics()[metric];
		double[] base = new double[this.eligible.size()];
		double amount = 0;
		int group = (cohort.shards().length > 0) ? this.model.layout.group[cohort.shards()[0]] : Model.NONE;
		for (int s = 0; s < sizes.length; s++) {
			int i = (this.model.layout.group[s] == group) ? this.eligible.givenTo(s) : -1;
			if (i >= 0) {
				this.load[metric][i] += sizes[s];
				base[i] += sizes[s];
			}
		}
		for (int shard : cohort.shards()) {
			int i = this.eligible.givenTo(shard);
			if (i >= 0 && !this.model.hot.get(shard)) {
				base[i] = Math.max(0, base[i] - sizes[shard]);
				amount += sizes[shard];
			}
		}
		double[] room = new double[base.length];
		Arrays.fill(room, Double.POSITIVE_INFINITY);
		this.even[metric] = EvenShares.of(amount, this.eligible.weight, base, room);
		for (int i = 0; i < base.length; i++) {
			this.even[metric][i] += base[i];
		}
	}

	void move(int shard, int from, int to) {
		for (int m = 0; m < this.load.length; m++) {
			double size = this.model.sized.metrics()[m][shard];
			this.load[m][from] -= size;
			this.load[m][to] += size;
		}
	}

	/** Returns the metric by which a participant exceeds its even share most. */
	int worst(int participant) {
		int worst = 0;
		for (int m = 1; m < this.load.length; m++) {
			worst = (ratio(m, participant) > ratio(worst, participant)) ? m : worst;
		}
		return worst;
	}

	double ratio(int metric, int participant) {
		return this.load[metric][participant] / Math.max(this.even[metric][participant], Rounding.EPSILON);
	}

	double ratio(int participant) {
		return ratio(worst(participant), participant);
	}

	/**
	 * Returns the larger load ratio of two participants after an exchange of shards.
	 * @param shard the shard that it gives away
	 * @param back the shard that it gets in exchange, or {@link Model#NONE}
	 * @return the ratio by the worst metric
	 */
	double after(int from, int shard, int to, int back) {
		double worst = 0;
		for (int m = 0; m < this.load.length; m++) {
			double[] sizes = this.model.sized.metrics()[m];
			double change = sizes[shard] - ((back >= 0) ? sizes[back] : 0);
			worst = Math.max(worst, (this.load[m][from] - change) / Math.max(this.even[m][from], Rounding.EPSILON));
			worst = Math.max(worst, (this.load[m][to] + change) / Math.max(this.even[m][to], Rounding.EPSILON));
		}
		return worst;
	}

	double load(int metric, int participant) {
		return this.load[metric][participant];
	}

	double even(int metric, int participant) {
		return this.even[metric][participant];
	}

}
