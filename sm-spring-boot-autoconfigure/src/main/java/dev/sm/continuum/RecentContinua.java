package dev.sm.continuum;

import java.lang.ref.WeakReference;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;

import org.jspecify.annotations.Nullable;

/**
 * Cache of the most recently created continua that are still in use. Thread-safe and
 * lock-free; it only has weak references.
 */
final class RecentContinua {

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
