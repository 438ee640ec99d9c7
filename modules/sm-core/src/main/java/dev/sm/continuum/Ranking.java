package dev.sm.continuum;

import java.util.Comparator;
import java.util.PriorityQueue;

/**
 * Ranking of all nodes for a slot, by their times. The first node holds the slot, and
 * each further one would hold it if those before it were removed. The cost is
 * proportional to the number of nodes.
 *
 * 
 */
record Ranking(WeightedNodes nodes, int slot) {

	int[] first(int count) {
		PriorityQueue<Long> earliest = new PriorityQueue<>(Comparator.reverseOrder());
		for (int node = 0; node < this.nodes.count(); node++) {
			long claim = claim(node);
			if (earliest.size() == count && claim < earliest.element()) {
				earliest.remove();
			}
			if (earliest.size() < count) {
				earliest.add(claim);
			}
		}
		return earliest.stream().sorted().mapToInt(Draw::node).toArray();
	}

	private long claim(int node) {
		long permutation = Draw.permutation(this.nodes.seeds()[node], this.slot / Slots.PER_BLOCK);
		int rank = Draw.rank(this.slot % Slots.PER_BLOCK, Draw.first(permutation), Draw.inverseStep(permutation));
		return Draw.claim(Draw.time(rank, Draw.phase(permutation)) * this.nodes.paces()[node], node);
	}

}
