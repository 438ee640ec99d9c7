package dev.sm.continuum;

import java.util.Comparator;
import java.util.PriorityQueue;

/**
 * The order in which nodes get a slot. The first node holds it, and each further one
 * would hold it if those before it were removed.
 * <p>
 * The order is that of a race, which {@link WeightedAlgorithm} explains. Each node draws
 * a pseudo-random <em>time</em> for the slot, which is divided by its weight, and the
 * earliest wins. {@link SlotTable} keeps only the winners, so this class draws again for
 * every node.
 */
record Ranking(WeightedNodes nodes, int slot) {

	/** Returns the indexes of the {@code count} earliest nodes, the winner first. */
	int[] first(int count) {
		// The head is the latest claim that is kept, which an earlier one replaces.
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

	/**
	 * Returns a node's <em>claim</em> to the slot: its time and its index in one number,
	 * which sorts by time. {@link Draw} explains the steps.
	 */
	private long claim(int node) {
		int block = this.slot / Slots.PER_BLOCK;
		int slotInBlock = this.slot % Slots.PER_BLOCK;
		long permutation = Draw.permutation(this.nodes.seeds()[node], block);
		int rank = Draw.rank(slotInBlock, Draw.first(permutation), Draw.inverseStep(permutation));
		double unweightedTime = Draw.time(rank, Draw.phase(permutation));
		double inverseWeight = this.nodes.paces()[node];
		return Draw.claim(unweightedTime * inverseWeight, node);
	}

}
