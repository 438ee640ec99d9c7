package dev.sm.continuum;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Explanation of a key's placement.
 *
 * @param key the key
 * @param candidates the first nodes of the key in order of preference, at most
 * {@value #MAX_CANDIDATES}; the first one holds it
 * @param why the steps of the algorithm: the hash, and the slot or bucket that it leads
 * to
 */
public record Explanation(String key, List<String> candidates, Map<String, String> why) {

	/**
	 * The maximum number of candidates.
	 */
	public static final int MAX_CANDIDATES = 10;

	/**
	 * Copies the arguments.
	 */
	public Explanation {
		candidates = List.copyOf(candidates);
		why = Collections.unmodifiableMap(new LinkedHashMap<>(why));
	}

	/**
	 * Returns the node of the key.
	 * @return its name
	 */
	public String node() {
		return this.candidates.get(0);
	}

}
