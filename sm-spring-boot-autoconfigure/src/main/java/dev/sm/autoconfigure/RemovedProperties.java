package dev.sm.autoconfigure;

import dev.sm.internal.operations.diagnostics.InvalidPropertyException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;

/**
 * Properties of earlier versions. To ignore one would change what the application does,
 * so it fails the start until its successor is set. Old and new instances can then share
 * one configuration.
 */
final class RemovedProperties {

	private static final String TTL = "spring.cache.redis.time-to-live";

	private RemovedProperties() {
	}

	/**
	 * Returns the warning for a key, or {@code null} if it never was a property.
	 * @throws InvalidPropertyException if the application still depends on it
	 */
	static @Nullable String check(String key, Environment environment) {
		String description = "The property '" + key + "' no longer exists.";
		if (key.equals("sm.cache.spring.ttl")) {
			String action = "Set '" + TTL + "' instead.";
			if (!Binder.get(environment).bind(TTL, String.class).isBound()) {
				throw new InvalidPropertyException(key, description, action);
			}
			return description + " " + action;
		}
		return key.matches("sm\\.cache\\.pools\\..+\\.load\\.stale-?ttl")
				? description + " To renew a value before it expires, write it from a scheduled method instead." : null;
	}

}
