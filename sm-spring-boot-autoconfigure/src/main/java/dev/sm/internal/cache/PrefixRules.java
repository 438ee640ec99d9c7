package dev.sm.internal.cache;

import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

import org.jspecify.annotations.Nullable;

/**
 * Set of rules that choose the pool of a key: the rule with the longest matching prefix
 * applies, otherwise the default pool. The order of the rules is irrelevant. Immutable.
 */
public final class PrefixRules {

	private final String defaultPool;

	private final NavigableMap<String, Known> byPrefix = new TreeMap<>();

	private PrefixRules(String defaultPool, Collection<PrefixRule> rules) {
		this.defaultPool = defaultPool;
		NavigableMap<String, PrefixRule> sorted = new TreeMap<>();
		Set<String> names = new TreeSet<>();
		for (PrefixRule rule : rules) {
			PrefixRule same = sorted.put(rule.prefix(), rule);
			if (same != null) {
				throw new IllegalArgumentException("the rules '" + same.name() + "' and '" + rule.name()
						+ "' have the same prefix '" + KeyText.abbreviate(rule.prefix()) + "'");
			}
			if (!names.add(rule.name())) {
				throw new IllegalArgumentException("there are two rules named '" + rule.name() + "'");
			}
		}
		// in this order, a more general rule precedes the more specific ones
		sorted.forEach((prefix, rule) -> this.byPrefix.put(prefix, new Known(rule, known(prefix))));
	}

	/**
	 * Creates a set of rules.
	 * @param defaultPool the pool of keys that match no rule
	 * @throws IllegalArgumentException if two rules have the same prefix or name
	 */
	public static PrefixRules of(String defaultPool, Collection<PrefixRule> rules) {
		if (defaultPool.isBlank()) {
			throw new IllegalArgumentException("the default pool must be named (was empty)");
		}
		return new PrefixRules(defaultPool, rules);
	}

	/**
	 * Returns the rule that applies to a key.
	 * @return the rule with the longest matching prefix, or {@code null} if none matches
	 */
	public @Nullable PrefixRule ruleOf(String key) {
		Known known = known(key);
		return (known != null) ? known.rule() : null;
	}

	/**
	 * All prefixes that are sorted between a rule's prefix and a matching key start with
	 * that prefix too. So the rule is the nearest one below the key, or a parent of the
	 * nearest one.
	 */
	private @Nullable Known known(String key) {
		NavigableMap.Entry<String, Known> nearest = this.byPrefix.floorEntry(key);
		Known known = (nearest != null) ? nearest.getValue() : null;
		while (known != null && !key.startsWith(known.rule().prefix())) {
			known = known.above();
		}
		return known;
	}

	public String poolOf(String key) {
		PrefixRule rule = ruleOf(key);
		return (rule != null) ? rule.pool() : this.defaultPool;
	}

	/** Returns the pools that may contain keys with a prefix. */
	public Set<String> poolsBelow(String prefix) {
		Set<String> pools = new TreeSet<>();
		pools.add(poolOf(prefix));
		for (String longer : this.byPrefix.tailMap(prefix, false).keySet()) {
			if (!longer.startsWith(prefix)) {
				break;
			}
			pools.add(Objects.requireNonNull(this.byPrefix.get(longer)).rule().pool());
		}
		return pools;
	}

	/** Returns the pool of keys that match no rule. */
	public String defaultPool() {
		return this.defaultPool;
	}

	public List<PrefixRule> rules() {
		return this.byPrefix.values().stream().map(Known::rule).toList();
	}

	@Override
	public boolean equals(@Nullable Object other) {
		return other instanceof PrefixRules that && this.defaultPool.equals(that.defaultPool)
				&& rules().equals(that.rules());
	}

	@Override
	public int hashCode() {
		return Objects.hash(this.defaultPool, rules());
	}

	@Override
	public String toString() {
		return "PrefixRules[default " + this.defaultPool + ", " + rules() + "]";
	}

	/**
	 * Rule with its parent rule.
	 *
	 * @param above the rule with the longest prefix of this rule's prefix
	 */
	private record Known(PrefixRule rule, @Nullable Known above) {

	}

}
