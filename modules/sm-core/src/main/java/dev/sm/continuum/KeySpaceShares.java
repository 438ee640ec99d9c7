package dev.sm.continuum;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Utility that calculates the nodes' shares of the key space, in the order of a spec.
 */
final class KeySpaceShares {

	private static final int MAX_BUCKETS = 1_000_000;

	private KeySpaceShares() {
	}

	static Map<String, Double> byWeight(ContinuumSpec spec) {
		double total = spec.nodes().values().stream().mapToLong(Integer::longValue).sum();
		return of(spec, (node) -> (total == 0) ? 0 : spec.nodes().getOrDefault(node, 0) / total);
	}

	static Map<String, Double> of(ContinuumSpec spec, ToDoubleFunction<String> share) {
		Map<String, Double> shares = new LinkedHashMap<>();
		spec.nodes().keySet().forEach((node) -> shares.put(node, share.applyAsDouble(node)));
		return Collections.unmodifiableMap(shares);
	}

	static long requireWeight(ContinuumSpec spec) {
		long total = spec.nodes().values().stream().mapToLong(Integer::longValue).sum();
		if (total == 0) {
			throw new IllegalArgumentException(spec.nodes().isEmpty()
					? "A continuum must have at least one node with a weight above 0 (had no nodes)" : "All "
							+ spec.nodes().size() + " nodes of a continuum have weight 0; at least one must have more");
		}
		return total;
	}

	/** Checks the weights of an algorithm for which each is a number of buckets. */
	static void requireBuckets(ContinuumSpec spec) {
		long buckets = requireWeight(spec);
		if (buckets > MAX_BUCKETS) {
			throw new IllegalArgumentException(
					"The weights of a continuum with algorithm '" + spec.algorithm() + "' add up to " + buckets
							+ "; they must be at most " + MAX_BUCKETS + ", since each is a number of buckets");
		}
	}

}
