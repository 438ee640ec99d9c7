package dev.sm.internal.cache;

import java.util.Map;
import java.util.TreeMap;

/**
 * Thrown when the stored weights of a pool differ from the configured ones, and {@code
 * on-change} is {@code fail}.
 */
@SuppressWarnings("serial")
public class PoolWeightsChangedException extends InvalidPoolException {

	public PoolWeightsChangedException(String pool, Map<String, Integer> stored, Map<String, Integer> configured) {
		super(pool, "the stored weights " + new TreeMap<>(stored) + " differ from the configured weights "
				+ new TreeMap<>(configured) + ", and 'on-change' is 'fail'");

	}

}
