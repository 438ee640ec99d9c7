package dev.sm.autoconfigure;

import java.util.Optional;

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

}
