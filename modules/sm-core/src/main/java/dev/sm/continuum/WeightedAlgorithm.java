package dev.sm.continuum;

import java.lang.ref.WeakReference;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;

import org.jspecify.annotations.Nullable;

/**
 * Default algorithm, based on weighted rendezvous hashing. Shares follow the weights
 * within 3 %. Any node can be added or removed, and no key moves between the others.
 * <p>
 * A key's hash (XXH3 of 64 bits over its bytes) leads to one of {@value Slots#COUNT}
 * slots of equal size. For each slot, every node draws an exponentially distributed time
 * from its name and the slot alone, with its weight as the rate. The earliest node gets
 * the slot. This is weighted rendezvous hashing (Thaler and Ravishankar; weights after
 * Schindelhauer and Schomaker). The chance of a node is its share of the weight, and
 * changing another node does not change which of two nodes is earlier. So keys only move
 * to or from the node that changed.
 * <p>
 * Plain rendezvous hashing leaves the shares to chance. Here, the draws of a node are
 * stratified: each of the {@value Slots#PER_BLOCK} slots in a block has a different one
 * of as many equal intervals, by an affine permutation modulo that prime. This halves the
 * variance. The share of a node with 0.5 % of the weight has a relative standard
 * deviation of 0.7 %, so the promised 3 % are more than four standard deviations. For one
 * of 100 equal nodes, it is 0.5 %.
 * <p>
 * Not all draws are computed: see {@link WeightedRace}. All arithmetic uses integers, and
 * doubles with {@code StrictMath}, so the result is the same on every machine. A change
 * to any constant here moves the keys of existing applications.
 *
 * @see <a href="https://doi.org/10.1109/90.663936">Thaler and Ravishankar, Using
 * Name-Based Mappings to Increase Hit Rates</a>
 * @see <a href="https://doi.org/10.1145/1073970.1074008">Schindelhauer and Schomaker,
 * Weighted Distributed Hash Tables</a>
 */
final class WeightedAlgorithm {

	static final String NAME = "weighted";

	// most new continua are small changes of one that is in use
	private static final RecentContinua RECENT = new RecentContinua();

	private WeightedAlgorithm() {
	}

	static Continuum create(ContinuumSpec spec) {
		KeySpaceShares.requireWeight(spec);
		if (spec.hash() != null && !spec.hash().equals(KeyHash.XXH3_64)) {
			throw new IllegalArgumentException("Hash '" + ContinuumSpec.printable(spec.hash())
					+ "' does not go with continuum algorithm 'weighted'; it must be " + KeyHash.XXH3_64
					+ " or absent");
		}
		WeightedContinuum continuum = RECENT.find(spec)
			.map((similar) -> new WeightedContinuum(spec, similar))
			.orElseGet(() -> new WeightedContinuum(spec));
		RECENT.add(continuum);
		return continuum;
	}

	/**
	 * Cache of the most recently created continua that are still in use. Thread-safe and
	 * lock-free; it only has weak references.
	 */
	private static final class RecentContinua {

		private static final int SIZE = 8;

		private final AtomicReferenceArray<@Nullable WeakReference<WeightedContinuum>> recent = new AtomicReferenceArray<>(
				SIZE);

		private final AtomicInteger next = new AtomicInteger();

		void add(WeightedContinuum continuum) {
			this.recent.set(this.next.getAndIncrement() & (SIZE - 1), new WeakReference<>(continuum));
		}

		/**
		 * Returns the continuum with the fewest different nodes, if there are only a few.
		 */
		Optional<WeightedContinuum> find(ContinuumSpec spec) {
			WeightedContinuum nearest = null;
			int least = WeightedChange.MAX_NODES + 1;
			for (int i = 0; i < SIZE; i++) {
				WeakReference<WeightedContinuum> reference = this.recent.get(i);
				WeightedContinuum continuum = (reference != null) ? reference.get() : null;
				if (continuum != null) {
					int distance = WeightedChange.distance(continuum.spec().nodes(), spec.nodes());
					if (distance < least) {
						nearest = continuum;
						least = distance;
					}
				}
			}
			return Optional.ofNullable(nearest);
		}

	}

}
