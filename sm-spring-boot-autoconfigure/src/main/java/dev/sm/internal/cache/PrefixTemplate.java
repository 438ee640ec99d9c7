package dev.sm.internal.cache;

import dev.sm.cache.Placement;
import dev.sm.cache.ShardedOperations;

/**
 * Template that sends each key to the pool that {@link PrefixRules} assign, and splits
 * operations on several keys by pool. Thread-safe.
 */
public interface PrefixTemplate extends ShardedOperations {

	/** Returns the current rules. */
	PrefixRules rules();

	/** Replaces the rules for operations that start from now on. */
	void rules(PrefixRules next);

	/** Returns the name of the pool that a key belongs to. */
	String poolFor(String key);

	/**
	 * Explains the placement of a key.
	 * @return its placement, including the pool and the rule
	 */
	Placement explain(String key);

}
