package dev.sm.autoconfigure;

import java.util.Optional;

import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;

/** Default pool of an application that configures none. */
@FunctionalInterface
interface DefaultPool {

	/** The name of the default pool. */
	String NAME = "default";

	/**
	 * Returns the settings of the pool.
	 * @return the settings, or nothing if the application has no suitable server
	 */
	Optional<PoolSettings> settings();

	/**
	 * Creates the settings of a pool with one node in memory.
	 * @return the settings
	 */
	static PoolSettings inMemory() {
		return of(NodeSettings.of("memory", "memory:", NodeSettings.DEFAULT_WEIGHT));
	}

	/**
	 * Creates the settings of a pool with one node.
	 * @param node the node
	 * @return the settings
	 */
	static PoolSettings of(NodeSettings node) {
		return PoolSettings.named(NAME).node(node).build();
	}

}
