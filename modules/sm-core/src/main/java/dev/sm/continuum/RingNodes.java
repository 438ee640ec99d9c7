package dev.sm.continuum;

import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Nodes of a spec with a weight above 0, in an order that is relevant if points coincide.
 *
 * @param total the sum of the weights
 */
record RingNodes(String[] names, int[] weights, long total) {

	static RingNodes of(ContinuumSpec spec) {
		return of(spec, spec.nodes().entrySet().stream().filter((node) -> node.getValue() > 0).toList());
	}

	/**
	 * Returns the nodes sorted by the length of their names, then by their bytes, like
	 * the servers of twemproxy.
	 */
	static RingNodes byLengthAndName(ContinuumSpec spec) {
		return of(spec,
				spec.nodes()
					.entrySet()
					.stream()
					.filter((node) -> node.getValue() > 0)
					.sorted(Comparator.<Map.Entry<String, Integer>>comparingInt((node) -> node.getKey().length())
						.thenComparing(Map.Entry::getKey))
					.toList());
	}

	private static RingNodes of(ContinuumSpec spec, List<Map.Entry<String, Integer>> nodes) {
		long total = KeySpaceShares.requireWeight(spec);
		return new RingNodes(nodes.stream().map(Map.Entry::getKey).toArray(String[]::new),
				nodes.stream().mapToInt(Map.Entry::getValue).toArray(), total);
	}

	int count() {
		return this.names.length;
	}

}
