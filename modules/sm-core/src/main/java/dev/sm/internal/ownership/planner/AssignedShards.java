package dev.sm.internal.ownership.planner;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * For each eligible participant of a cohort, the shards that load balancing may move,
 * largest first. Participants are given by their position in
 * {@link EligibleParticipants}. Mutable.
 */
final class AssignedShards {

	private final EligibleParticipants eligible;

	private final double[] sizes;

	private final List<List<Integer>> shards = new ArrayList<>();

	private final Comparator<Integer> largestFirst;

	AssignedShards(Model model, Cohort cohort, EligibleParticipants eligible) {
		this.eligible = eligible;
		this.sizes = model.sizes;
		this.largestFirst = Comparator.<Integer>comparingDouble((shard) -> -model.sizes[shard])
			.thenComparing(Comparator.naturalOrder());
		for (int i = 0; i < eligible.size(); i++) {
			this.shards.add(new ArrayList<>());
		}
		for (int shard : cohort.shards()) {
			int i = eligible.givenTo(shard);
			if (i >= 0 && !model.resting.get(shard)) {
				this.shards.get(i).add(shard);
			}
		}
		this.shards.forEach((list) -> list.sort(this.largestFirst));
	}

	List<Integer> of(int participant) {
		return this.shards.get(participant);
	}

	double size(int participant, int index) {
		return this.sizes[of(participant).get(index)];
	}

	/**
	 * Finds the largest of a participant's shards that does not exceed a limit.
	 * @return its index in the participant's list, or the list's length if there is none
	 */
	int indexOfFirstAtMost(int participant, double limit) {
		int low = 0;
		int high = of(participant).size();
		while (low < high) {
			int middle = (low + high) >>> 1;
			if (size(participant, middle) > limit) {
				low = middle + 1;
			}
			else {
				high = middle;
			}
		}
		return low;
	}

	/** Moves the shard at an index of one participant's list to another participant. */
	void move(int index, int from, int to) {
		int shard = of(from).remove(/* index */ index);
		this.eligible.move(shard, from, to);
		of(to).add(-1 - Collections.binarySearch(of(to), shard, this.largestFirst), shard);
	}

}
