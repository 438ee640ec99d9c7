package dev.sm.event;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * Event published when the weights of a cache pool's nodes have changed, which decide
 * each node's share of the keys. Immutable.
 *
 * @param pool the name of the pool
 * @param weights the weight of each node by its id
 */
public record PoolEvent(String pool, Map<String, Integer> weights) implements SmEvent {

	public PoolEvent {
		weights = Collections.unmodifiableMap(new TreeMap<>(weights));
	}

}
