package dev.sm.continuum;

/**
 * Creates a {@link Continuum}, which maps keys to nodes. Define a bean of this type to
 * add an algorithm to the built-in ones. Its continua receive whole keys, unless the pool
 * has a {@code hash-tag}.
 */
public interface ContinuumAlgorithm {

	/**
	 * Returns the name of this algorithm in specs and in the configuration.
	 * @return the name
	 */
	String name();

	/**
	 * Returns whether the order of a spec's nodes affects placement. If so, nodes need an
	 * index in the configuration, which has no order.
	 * @return {@code true} if the order is relevant
	 */
	default boolean ordered() {
		return false;
	}

	/**
	 * Creates a continuum.
	 * @param spec the nodes and weights
	 * @return the continuum
	 * @throws IllegalArgumentException if the algorithm does not accept the spec
	 */
	Continuum create(ContinuumSpec spec);

}
