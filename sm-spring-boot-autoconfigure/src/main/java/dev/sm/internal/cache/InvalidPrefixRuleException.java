package dev.sm.internal.cache;

import java.util.Set;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a prefix rule names an unknown pool.
 */
@SuppressWarnings("serial")
public class InvalidPrefixRuleException extends IllegalArgumentException {

	private final @Nullable String rule;

	public InvalidPrefixRuleException(@Nullable PrefixRule rule, String pool, Set<String> known) {
		super(((rule != null) ? rule.shown() + " names pool '" : "the default pool of the rules is '") + pool
				+ "', which is not configured; there are " + String.join(", ", known));
		this.rule = (rule != null) ? rule.name() : null;
	}

	/**
	 * Returns the name of the rule.
	 * @return its name, or {@code null} if the default pool is the unknown one
	 */
	public @Nullable String getRule() {
		return this.rule;
	}

}
