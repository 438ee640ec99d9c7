package dev.sm.routing;

/**
 * Gives keys that mean the same one spelling, such as lower case, so that the load
 * balancer sends their requests to the same instance of another service. It does not
 * apply to {@code @ShardKey}. Define a bean of this type, and set {@code
 * sm.load-balancer.services.NAME.canonical} to its name. Thread-safe.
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
