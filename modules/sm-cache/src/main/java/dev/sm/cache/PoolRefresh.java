package dev.sm.cache;

import java.util.Map;

import org.jspecify.annotations.Nullable;

/**
 * Applies a changed configuration of the cache pools without a restart. Implementations
 * are thread-safe.
 */
public interface PoolRefresh {

	/**
	 * Reads the configuration again and applies it. You can add nodes, remove nodes that
	 * hold no keys, and change weights and {@code on-change}, which decides whether
	 * changed weights start a migration. A pool whose new configuration is rejected stays
	 * as it is.
	 * @return the outcome for each pool that is configured or in use
	 * @throws RuntimeException if the configuration cannot be bound; then nothing has
	 * changed
	 */
	Map<String, Outcome> refresh();

	/**
	 * Outcome of a refresh for one pool.
	 *
	 * @param result the result
	 * @param reason the reason for operators, or {@code null} if there is none
	 */
	record Outcome(Result result, @Nullable String reason) {

	}

	/** Result of a refresh for one pool. */
	enum Result {

		/** Nothing has changed. */
		UNCHANGED,

		/** Nodes were added, or changed weights were noted for a later migration. */
		KEPT,

		/** The pool migrates to the configured weights. */
		MIGRATING,

		/** The new configuration is invalid; the pool stays as it is. */
		REFUSED

	}

}
