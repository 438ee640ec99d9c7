package dev.sm.routing;

/**
 * Normalizer of keys, which gives equivalent keys the same form, so that they are placed
 * together. Define a bean of this type, and set {@code
 * sm.routing.services.NAME.canonical} to its name. Thread-safe.
 */
public interface KeyCanonicalizer {

	/**
	 * Returns the name for the configuration.
	 * @return the name
	 */
	String name();

	/**
	 * Normalizes a key.
	 * @param key the key of a request
	 * @return the form that all equivalent keys share
	 */
	String canonical(String key);

}
