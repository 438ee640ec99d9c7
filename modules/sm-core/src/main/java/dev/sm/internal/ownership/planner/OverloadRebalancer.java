package dev.sm.internal.ownership.planner;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.stream.IntStream;

/**
 * Evens out a cohort whose shards may differ in weight. It moves shards away from each
 * overloaded participant, the <em>donor</em>, until its load is within half the
 * tolerance. A participant without shards gets what others have above their even share,
 * even if they are within the tolerance. Otherwise a new instance could stay idle.
 */
final class OverloadRebalancer {

	/**
	 * Limits the passes. Several are needed, because one move can make another possible.
	 */
	private static final int MAX_PASSES = 64;

	private final EligibleParticipants eligible;

	private final AssignedShards assigned;

	OverloadRebalancer(EligibleParticipants eligible, AssignedShards assigned) {
		this.eligible = eligible;
		this.assigned = assigned;
	}

	/**
	 * Whether a participant is overloaded, or has no shards.
	 */
	static boolean needed(EligibleParticipants eligible) {
		return IntStream.range(0, eligible.size()).anyMatch((i) -> eligible.load[i] == 0 || eligible.overloaded(i));
	}

	/** Moves shards until no move helps any more, and returns whether any has moved. */
	boolean run() {
		int passes = 0;
		while (round() && passes < MAX_PASSES) {
			passes++;
		}
		return passes > 0;
	}

	private boolean round() {
		boolean filled = fillEmpty();
		boolean relieved = relieveOverloaded();
		return filled || relieved;
	}

	/**
	 * Gives participants without shards the surplus of the others above the even share.
	 */
	private boolean fillEmpty() {
		boolean moved = false;
		for (int i = 0; i < this.eligible.size(); i++) {
			if (this.eligible.load[i] == 0) {
				fillEmpty(i);
				moved |= this.eligible.load[i] > 0;
			}
		}
		return moved;
	}

	private void fillEmpty(int newcomer) {
		List<Integer> donors = IntStream.range(0, this.eligible.size())
			.filter((i) -> this.eligible.load[i] > this.eligible.evenShare[i])
			.boxed()
			.sorted(this.eligible.mostLoadedFirst())
			.toList();
		for (int donor : donors) {
			int index = indexOfLargestFitting(donor, newcomer, this.eligible.evenShare[newcomer]);
			while (index < this.assigned.of(donor).size() && this.eligible.room(newcomer) > 0) {
				this.assigned.move(index, donor, newcomer);
				index = indexOfLargestFitting(donor, newcomer, this.eligible.evenShare[newcomer]);
			}
		}
	}

	private boolean relieveOverloaded() {
		Queue<Integer> leastLoaded = new PriorityQueue<>(this.eligible.leastLoadedFirst());
		List<Integer> donors = new ArrayList<>();
		for (int i = 0; i < this.eligible.size(); i++) {
			if (this.eligible.overloaded(i)) {
				donors.add(i);
			}
			else if (this.eligible.room(i) > 0) {
				leastLoaded.add(i);
			}
		}
		donors.sort(this.eligible.mostLoadedFirst());
		boolean moved = false;
		for (int donor : donors) {
			moved |= relieve(donor, leastLoaded);
		}
		return moved;
	}

	private boolean relieve(int donor, Queue<Integer> leastLoaded) {
		boolean moved = false;
		while (this.eligible.load[donor] > this.eligible.goal(donor) && !leastLoaded.isEmpty()) {
			int to = leastLoaded.element();
			OptionalInt index = choose(donor, to);
			if (index.isEmpty()) {
				break;
			}
			leastLoaded.remove();
			this.assigned.move(index.getAsInt(), donor, to);
			if (this.eligible.room(to) > 0) {
				leastLoaded.add(to);
			}
			moved = true;
		}
		return moved;
	}

	/**
	 * Chooses the donor's shard to move: the largest that fits, or else the smallest, if
	 * the receiver then stays below the donor's present load per weight.
	 * @return the shard's index in the donor's list, or empty if no move helps
	 */
	private OptionalInt choose(int donor, int to) {
		int index = indexOfLargestFitting(donor, to, this.eligible.goal(to));
		int last = this.assigned.of(donor).size() - 1;
		if (index <= last) {
			return OptionalInt.of(index);
		}
		if (last < 0 || !this.eligible.overloaded(donor)) {
			return OptionalInt.empty();
		}
		double receiverAfter = (this.eligible.load[to] + this.assigned.size(donor, last)) / this.eligible.weight[to];
		double donorBefore = this.eligible.load[donor] / this.eligible.weight[donor];
		return (receiverAfter + Rounding.EPSILON < donorBefore) ? OptionalInt.of(last) : OptionalInt.empty();
	}

	/**
	 * Finds the largest shard whose move leaves the donor at least its even share, and
	 * keeps the receiver within a limit. Returns the length of the donor's list if there
	 * is none.
	 */
	private int indexOfLargestFitting(int donor, int to, double limit) {
		double spare = this.eligible.load[donor] - this.eligible.evenShare[donor];
		return this.assigned.indexOfFirstAtMost(donor, Math.min(spare, limit - this.eligible.load[to]));
	}

}
