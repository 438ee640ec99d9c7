package dev.sm.continuum;

import java.util.Arrays;

/**
 * Race that determines the earliest node of each slot, block by block.
 * <p>
 * Every node claims slots in the order of its times, up to a limit by which nearly all
 * slots are taken. With n nodes, this takes about ln n attempts per slot instead of n. A
 * slot that a node has reached by then is decided. For the few others, the times of all
 * nodes are compared. So the cost of a build hardly depends on the number of nodes. Not
 * thread-safe.
 */
final class WeightedRace {

	private static final int P = Slots.PER_BLOCK;

	private static final long NOBODY = Long.MAX_VALUE;

	private final WeightedNodes nodes;

	private final double limit;

	private final long[] permutations;

	private final double[] phases;

	private final long[] claims = new long[P];

	WeightedRace(WeightedNodes nodes) {
		this.nodes = nodes;
		// about 1/n of the slots remain for the slow method, so that both cost the same
		this.limit = (1 + Math.ceil(log2(nodes.count()) * 0.7)) / nodes.weight();
		this.permutations = new long[nodes.count()];
		this.phases = new double[nodes.count()];
	}

	private static int log2(int count) {
		return Integer.SIZE - Integer.numberOfLeadingZeros(count - 1);
	}

	/**
	 * Prepares the draws for a block. Call this before all other methods for the block.
	 *
	 */
	void prepare(int block) {
		for (int node = 0; node < this.permutations.length; node++) {
			long permutation = Draw.permutation(this.nodes.seeds()[node], block);
			this.permutations[node] = permutation;
			this.phases[node] = Draw.phase(permutation);
		}
	}

	/**
	 * Runs the race for a block.
	 * @return the winning claim to each of its slots, valid until the next call
	 */
	long[] winners(int block) {
		prepare(block);
		Arrays.fill(this.claims, NOBODY);
		for (int node = 0; node < this.permutations.length; node++) {
			run(this.claims, node);
		}
		for (int slot = 0; slot < P; slot++) {
			if (this.claims[slot] == NOBODY) {
				this.claims[slot] = winner(slot);
			}
		}
		return this.claims;
	}

	private void run(long[] claims, int node) {
		double phase = this.phases[node];
		double pace = this.nodes.paces()[node];
		int step = Draw.step(this.permutations[node]);
		int slot = Draw.first(this.permutations[node]);
		for (int rank = 0; rank < P; rank++) {
			double time = Draw.time(rank, phase) * pace;
			if (time > this.limit) {
				return;
			}
			claims[slot] = Math.min(claims[slot], Draw.claim(time, node));
			slot += step;
			slot -= (slot >= P) ? P : 0;
		}
	}

	/**
	 * Returns the winning claim to one slot of the block.
	 */
	long winner(int slot) {
		long winner = NOBODY;
		for (int node = 0; node < this.permutations.length; node++) {
			winner = Math.min(winner, claim(slot, node));
		}
		return winner;
	}

	/**
	 * Returns the claim of a node to a slot of the block.
	 */
	long claim(int slot, int node) {
		long permutation = this.permutations[node];
		return claimAt(Draw.rank(slot, Draw.first(permutation), Draw.inverseStep(permutation)), node);
	}

	/**
	 * Returns the latest claim of a node in the block.
	 */
	long last(int node) {
		return claimAt(P - 1, node);
	}

	private long claimAt(int rank, int node) {
		return Draw.claim(Draw.time(rank, this.phases[node]) * this.nodes.paces()[node], node);
	}

	/**
	 * Visits the slots of the block in the order of a node's claims, as long as the
	 * claims are below a bound.
	 */
	void visit(int node, long bound, Visitor visitor) {
		int step = Draw.step(this.permutations[node]);
		int slot = Draw.first(this.permutations[node]);
		for (int rank = 0; rank < P; rank++) {
			double time = Draw.time(rank, this.phases[node]) * this.nodes.paces()[node];
			long claim = Draw.claim(time, node);
			if (claim >= bound) {
				return;
			}
			visitor.visit(slot, claim);
			slot += step;
			slot -= (slot >= P) ? P : 0;
		}
	}

	/** Visitor of slots and claims. */
	interface Visitor {

		void visit(int slot, long claim);

	}

}
