package dev.sm.internal.ownership.planner;

import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Balancing by several metrics at once, for participants that exceed the tolerance by any
 * of them. Each step moves or exchanges the shard that most reduces the worst metric of
 * the two participants, until it is within half the tolerance. Each step improves the
 * worse of the two, so the steps come to an end.
 */
final class MetricRelief {

	/** The number of least loaded participants that are considered for a move. */
	private static final int MAX_CANDIDATES = 8;

	/** The minimum improvement of a step; less is noise. */
	private static final double MIN_GAIN = 1e-4;

	private final EligibleParticipants eligible;

	private final AssignedShards assigned;

	private final Metrics metrics;

	private final boolean counted;

	private final double tolerance;

	private int shard;

	private int other;

	private int back;

	private double best;

	MetricRelief(Model model, Cohort cohort, EligibleParticipants eligible, AssignedShards assigned) {
		this.eligible = eligible;
		this.assigned = assigned;
		this.metrics = new Metrics(model, cohort, eligible);
		this.counted = cohort.counted();
		this.tolerance = model.request.options().tolerance();
	}

	boolean run() {
		boolean moved = false;
		boolean progress = true;
		while (progress) {
			progress = false;
			for (int donor : byRatio()) {
				if (this.metrics.ratio(donor) <= 1 + this.tolerance + Rounding.EPSILON) {
					continue;
				}
				while (this.metrics.ratio(donor) > 1 + this.tolerance / 2 && step(donor)) {
					progress = true;
					moved = true;
				}
			}
		}
		return moved;
	}

	private int[] byRatio() {
		return IntStream.range(0, this.eligible.size())
			.boxed()
			.sorted(Comparator.comparingDouble((i) -> -this.metrics.ratio(i)))
			.mapToInt(Integer::intValue)
			.toArray();
	}

	private boolean step(int donor) {
		int worst = this.metrics.worst(donor);
		this.best = this.metrics.ratio(donor) - MIN_GAIN;
		this.shard = Model.NONE;
		IntStream.range(0, this.eligible.size())
			.filter((i) -> i != donor)
			.boxed()
			.sorted(Comparator.comparingDouble((i) -> this.metrics.ratio(worst, i)))
			.limit(MAX_CANDIDATES)
			.forEach((candidate) -> consider(donor, candidate));
		if (this.shard < 0) {
			return false;
		}
		this.eligible.recordOverload(this.shard, donor, this.metrics.load(worst, donor),
				this.metrics.even(worst, donor), worst);
		move(this.shard, donor, this.other);
		if (this.back >= 0) {
			this.eligible.recordExchange(this.back, this.other, this.shard);
			move(this.back, this.other, donor);
		}
		return true;
	}

	private void consider(int donor, int candidate) {
		List<Integer> given = this.assigned.of(donor);
		for (int some : given) {
			if (!this.counted && this.eligible.room(candidate) > 0) {
				consider(donor, some, candidate, Model.NONE);
			}
			for (int exchanged : this.assigned.of(candidate)) {
				consider(donor, some, candidate, exchanged);
			}
		}
	}

	private void consider(int donor, int some, int candidate, int exchanged) {
		double after = this.metrics.after(donor, some, candidate, exchanged);
		if (after < this.best) {
			this.best = after;
			this.shard = some;
			this.other = candidate;
			this.back = exchanged;
		}
	}

	private void move(int some, int from, int to) {
		this.metrics.move(some, from, to);
		this.assigned.move(this.assigned.of(from).indexOf(some), from, to);
	}

}
