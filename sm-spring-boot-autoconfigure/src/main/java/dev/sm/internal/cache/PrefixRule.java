package dev.sm.internal.cache;

/**
 * Rule that assigns keys with a prefix to a pool. Immutable.
 *
 * @param prefix the prefix of the application's keys, without the pool's own key prefix:
 * 1 to 256 characters
 */
public record PrefixRule(String name, String prefix, String pool) {

	/** The maximum length of a prefix, in characters. */
	public static final int MAX_PREFIX = 256;

	public PrefixRule {
		if (name.isBlank()) {
			throw new IllegalArgumentException("the name of a rule must not be empty");
		}
		if (prefix.isEmpty() || prefix.length() > MAX_PREFIX) {
			throw new IllegalArgumentException("the prefix of rule '" + name + "' must have 1 to " + MAX_PREFIX
					+ " characters (had " + prefix.length() + "); use 'default-pool' for keys without a prefix");
		}
		if (pool.isBlank()) {
			throw new IllegalArgumentException("rule '" + name + "' must name a pool (was empty)");
		}
	}

	/** Returns the rule as text for messages. */
	public String shown() {
		return "rule '" + KeyText.abbreviate(this.name) + "'";
	}

}
