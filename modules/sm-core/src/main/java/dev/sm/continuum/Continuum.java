package dev.sm.continuum;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;

/**
 * Maps keys to nodes, such as the servers of a cache, by consistent hashing: when a node
 * comes or goes, most keys stay where they are. A continuum is immutable and depends only
 * on its {@linkplain ContinuumSpec spec}, so all instances with the same spec agree,
 * whatever they used before. Thread-safe and lock-free.
 */
public interface Continuum {

	/**
	 * Returns the node of a key.
	 * @param key the key
	 * @return the name of the node
	 */
	String nodeFor(byte[] key);

	/**
	 * Returns the node of a key.
	 * @param key the key, placed by its UTF-8 bytes
	 * @return the name of the node
	 */
	default String nodeFor(String key) {
		return nodeFor(key.getBytes(StandardCharsets.UTF_8));
	}

	/**
	 * Returns distinct nodes for a key, in order of preference. If the spec has zones,
	 * the nodes are in different zones as far as possible. Adding, removing or
	 * reweighting a node does not change the order of two others, if the algorithm moves
	 * no keys between nodes that stay.
	 * @param key the key, placed by its UTF-8 bytes
	 * @param count the number of nodes, 1 or more
	 * @return the nodes, starting with {@link #nodeFor(String)}; fewer if not enough
	 * nodes can hold keys
	 */
	List<String> nodesFor(String key, int count);

	/**
	 * Returns the spec of this continuum.
	 * @return the spec
	 */
	ContinuumSpec spec();

	/**
	 * Returns the share of the key space of each node in the spec, exact if the algorithm
	 * can compute it. By default, the shares follow the weights.
	 * @return the shares from 0 to 1 by name of node, in the order of the spec
	 */
	default Map<String, Double> shares() {
		return KeySpaceShares.byWeight(spec());
	}

	/**
	 * Explains the placement of a key.
	 * @param key the key, placed by its UTF-8 bytes
	 * @return the explanation
	 */
	default Explanation explain(String key) {
		return new Explanation(key, nodesFor(key, Explanation.MAX_CANDIDATES), Map.of("algorithm", spec().algorithm()));
	}

	/**
	 * Creates a continuum with one of the built-in algorithms.
	 * @param spec the algorithm, nodes and weights
	 * @return the continuum
	 * @throws UnknownAlgorithmException if there is no such algorithm
	 * @throws IllegalArgumentException if the algorithm does not accept the spec
	 * @see ContinuumAlgorithms
	 */
	static Continuum of(ContinuumSpec spec) {
		return ContinuumAlgorithms.builtIn().create(spec);
	}

}
