package dev.sm.continuum;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Registry of the built-in algorithms and those that an application adds. Immutable and
 * thread-safe.
 */
public final class ContinuumAlgorithms {

	private static final ContinuumAlgorithms BUILT_IN = new ContinuumAlgorithms(List.of());

	private final SortedMap<String, ContinuumAlgorithm> byName = new TreeMap<>();

	/**
	 * Creates a registry with additional algorithms.
	 * @param more the algorithms of the application
	 * @throws IllegalArgumentException if two algorithms have the same name, which would
	 * make placement ambiguous
	 */
	public ContinuumAlgorithms(Collection<? extends ContinuumAlgorithm> more) {
		BuiltInAlgorithm.ALL.forEach(this::add);
		more.forEach(this::add);
	}

	private void add(ContinuumAlgorithm algorithm) {
		ContinuumAlgorithm other = this.byName.putIfAbsent(algorithm.name(), algorithm);
		if (other != null) {
			throw new IllegalArgumentException(
					"Continuum algorithm '" + algorithm.name() + "' is both " + other.getClass().getName() + " and "
							+ algorithm.getClass().getName() + "; their names must differ");
		}
	}

	/**
	 * Returns a registry with only the built-in algorithms.
	 * @return the registry
	 */
	public static ContinuumAlgorithms builtIn() {
		return BUILT_IN;
	}

	/**
	 * Returns the names of the algorithms.
	 * @return the names, sorted
	 */
	public Set<String> names() {
		return Collections.unmodifiableSet(this.byName.keySet());
	}

	/**
	 * Returns whether the order of nodes affects placement.
	 * @param algorithm the name of an algorithm
	 * @return {@code true} if the algorithm exists and the order is relevant for it
	 * @see ContinuumAlgorithm#ordered()
	 */
	public boolean ordered(String algorithm) {
		ContinuumAlgorithm known = this.byName.get(algorithm);
		return known != null && known.ordered();
	}

	/**
	 * Creates a continuum with the algorithm of its spec.
	 * @param spec the algorithm, nodes and weights
	 * @return the continuum
	 * @throws UnknownAlgorithmException if there is no such algorithm
	 * @throws IllegalArgumentException if the algorithm does not accept the spec
	 */
	public Continuum create(ContinuumSpec spec) {
		ContinuumAlgorithm algorithm = this.byName.get(spec.algorithm());
		if (algorithm == null) {
			throw new UnknownAlgorithmException(spec.algorithm(), this.byName.keySet());
		}
		return algorithm.create(spec);
	}

}
