package dev.sm.continuum;

import java.util.Collection;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Thrown when a spec names an unknown algorithm.
 */
public class UnknownAlgorithmException extends IllegalArgumentException {

	private static final long serialVersionUID = 1L;

	private final String algorithm;

	private final TreeSet<String> known;

	/**
	 * Creates the exception.
	 * @param algorithm the unknown name
	 * @param known the known names
	 */
	public UnknownAlgorithmException(String algorithm, Collection<String> known) {
		super("Continuum algorithm '" + ContinuumSpec.printable(algorithm) + "' is unknown; it must be one of "
				+ String.join(", ", new TreeSet<>(known)));
		this.algorithm = algorithm;
		this.known = new TreeSet<>(known);
	}

	/**
	 * Returns the unknown name.
	 * @return the name
	 */
	public String algorithm() {
		return this.algorithm;
	}

	/**
	 * Returns the known names.
	 * @return the names, sorted
	 */
	public SortedSet<String> known() {
		return new TreeSet<>(this.known);
	}

}
