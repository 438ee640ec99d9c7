package dev.sm.autoconfigure;

import java.util.Optional;

import dev.sm.internal.cache.PoolSettings;

/** Default pool of an application that configures none. */
@FunctionalInterface
interface DefaultPool {

	String NAME = "default";

	/** Empty if the application has no suitable server. */
	Optional<PoolSettings> settings();

	/** Throws if this pool was chosen and can never work. Called only for its users. */
	default void check() {
	}

}
