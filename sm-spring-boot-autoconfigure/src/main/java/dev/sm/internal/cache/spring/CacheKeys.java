package dev.sm.internal.cache.spring;

/**
 * Converter of a cache's keys into keys of the pool.
 */
final class CacheKeys {

	static final String SEPARATOR = "::";

	private final String cache;

	private final String prefix;

	CacheKeys(String cache) {
		if (cache.isBlank() || cache.length() > 200 || cache.contains(SEPARATOR)) {
			throw new IllegalArgumentException("the name of a cache must have 1 to 200 characters without '" + SEPARATOR
					+ "', which ends it in keys (was '" + cache + "')");
		}
		this.cache = cache;
		this.prefix = cache + SEPARATOR;
	}

	/** Returns the prefix of all keys of the cache. */
	String prefix() {
		return this.prefix;
	}

	String of(Object key) {
		return this.prefix.concat(CacheKeyText.of(this.cache, key));
	}

}
