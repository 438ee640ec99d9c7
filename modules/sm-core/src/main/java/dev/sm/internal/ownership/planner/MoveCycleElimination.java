package dev.sm.internal.ownership.planner;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;

/**
 * Cancels moves that form a cycle. Cohorts are placed one after the other, so one may
 * move a shard from A to B, and another a shard from B to A. Without these moves, every
 * participant has the same number of shards.
 */
final class MoveCycleElimination {

	private final Model model;

	private final GroupLoad group;

	/** For each participant, the shards that move away and have not been visited yet. */
	private final List<Deque<Integer>> leaving = new ArrayList<>();

	/** The shards whose moves the search has followed to the current participant. */
	private final List<Integer> path = new ArrayList<>();

	/** For each participant, the index in the path of the move that leaves it, or -1. */
	private final int[] onPath;

	MoveCycleElimination(Model model, GroupLoad group, List<Cohort> cohorts) {
		this.model = model;
		this.group = group;
		this.onPath = new int[model.participants.length];
		Arrays.fill(this.onPath, -1);
		for (int p = 0; p < this.onPath.length; p++) {
			this.leaving.add(new ArrayDeque<>());
		}
		for (Cohort cohort : cohorts) {
			EligibleParticipants eligible = new EligibleParticipants(model, cohort);
			for (int shard : cohort.shards()) {
				int target = model.target[shard];
				if (eligible.holder(shard) >= 0 && target >= 0 && target != model.owner[shard]) {
					this.leaving.get(model.owner[shard]).add(shard);
				}
			}
		}
	}

	void undo() {
		for (int start = 0; start < this.onPath.length; start++) {
			walk(start);
		}
	}

	/**
	 * Follows moves depth first from a participant, and cancels each cycle that it finds.
	 */
	private void walk(int start) {
		int at = start;
		this.onPath[start] = 0;
		while (true) {
			Integer shard = this.leaving.get(at).poll();
			if (shard == null) {
				this.onPath[at] = -1;
				if (this.path.isEmpty()) {
					return;
				}
				at = this.model.owner[this.path.removeLast()];
				continue;
			}
			this.path.add(shard);
			at = this.model.target[shard];
			if (this.onPath[at] < 0) {
				this.onPath[at] = this.path.size();
			}
			else {
				cancelMoves(this.path.subList(this.onPath[at], this.path.size()));
			}
		}
	}

	private void cancelMoves(List<Integer> cycle) {
		for (int shard : cycle) {
			int owner = this.model.owner[shard];
			int target = this.model.target[shard];
			this.group.remove(target, this.model.sizes[shard]);
			this.group.add(owner, this.model.sizes[shard]);
			this.model.unplace(shard);
			this.model.place(shard, owner);
			this.model.moveReasons.remove(shard);
		}
		for (int shard : cycle.subList(1, cycle.size())) {
			this.onPath[this.model.owner[shard]] = -1;
		}
		cycle.clear();
	}

}
