package dev.sm.autoconfigure;

import java.util.List;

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

	private static final String CUSTOMIZER = " in a RedisCacheManagerBuilderCustomizer bean";

	private static final List<Removed> ALL = List.of(
			Removed.renamed("sm.cache.spring.ttl", "spring.cache.redis.time-to-live"),
			Removed.renamed("sm.cache.spring.null-?values", "spring.cache.redis.cache-null-values"),
			Removed.replaced("sm.cache.spring.dynamic",
					"Set 'spring.cache.cache-names' and call disableCreateOnMissingCache()" + CUSTOMIZER),
			Removed.replaced("sm.cache.spring.transaction-?aware", "Call transactionAware()" + CUSTOMIZER),
			Removed.replaced("sm.cache.caches\\..+\\.(ttl|null-?values)", "Call withCacheConfiguration" + CUSTOMIZER),
			new Removed("sm.cache.pools\\..+\\.load\\.(stale-?ttl|early-?refresh)",
					"To renew a value before it expires, write it from a scheduled method", null, true),
			new Removed("sm.routing.forward.max-?hops",
					"Only the first instance forwards a request. Limit its wait with 'sm.routing.forward.owner-wait'",
					null, true),
			new Removed("sm.cache.spring.trusted-?packages.*",
					"Choose the serializer of values in a RedisCacheConfiguration bean", null, true));

	private RemovedProperties() {
	}

	/**
	 * Returns the warning for a key, or {@code null} if it never was a property.
	 * @throws InvalidPropertyException if the application still depends on it
	 */
	static @Nullable String check(String key, Environment environment) {
		for (Removed removed : ALL) {
			if (key.matches(removed.pattern())) {
				String description = "The property '" + key + "' no longer exists.";
				if (removed.harmless() || (removed.successor() != null
						&& Binder.get(environment).bind(removed.successor(), String.class).isBound())) {
					return description + " " + removed.action() + " instead.";
				}
				throw new InvalidPropertyException(key, description, removed.action() + " instead.");
			}
		}
		return null;
	}

	private record Removed(String pattern, String action, @Nullable String successor, boolean harmless) {

		static Removed renamed(String pattern, String successor) {
			return new Removed(pattern, "Set '" + successor + "'", successor, false);
		}

		static Removed replaced(String pattern, String action) {
			return new Removed(pattern, action, null, false);
		}

	}

}
