package dev.sm.autoconfigure;

import java.util.Optional;
import java.util.Set;

import dev.sm.internal.cache.PoolSettings;
import org.jspecify.annotations.Nullable;

/** Default pool of an application that configures none. */
@FunctionalInterface
interface DefaultPool {

	String NAME = "default";

	/** Empty if the application has no suitable server. */
	Optional<PoolSettings> settings();

	/** Throws if this pool was chosen and can never work. Called only for its users. */
	default void check() {
	}

	/**
	 * Returns the pool that is meant where none is named: the one called "default", or
	 * the only one. Returns {@code null} if there is neither.
	 */
	static @Nullable String nameAmong(Set<String> pools) {
		if (pools.contains(NAME)) {
			return NAME;
		}
		return (pools.size() == 1) ? pools.iterator().next() : null;
	}

}
