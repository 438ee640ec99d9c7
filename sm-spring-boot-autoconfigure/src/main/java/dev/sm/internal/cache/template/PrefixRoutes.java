package dev.sm.internal.cache.template;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.internal.cache.InvalidPrefixRuleException;
import dev.sm.internal.cache.PrefixRule;
import dev.sm.internal.cache.PrefixRules;
import dev.sm.internal.cache.command.RequestFactory;
import dev.sm.internal.cache.pool.Pool;
import org.jspecify.annotations.Nullable;

/**
 * Routing table of the prefix rules and their pools. Immutable.
 */
public final class PrefixRoutes {

	private final PrefixRules rules;

	private final Map<String, Target> byRule = new LinkedHashMap<>();

	private final Map<String, Target> byPool = new LinkedHashMap<>();

	private final Target others;

	/**
	 * Resolves the pools of the rules.
	 * @throws InvalidPrefixRuleException if a pool does not exist
	 */
	public PrefixRoutes(PrefixRules rules, Map<String, Pool> pools) {
		this.rules = rules;
		this.others = route(null, rules.defaultPool(), pools);
		this.byPool.put(rules.defaultPool(), this.others);
		for (PrefixRule rule : rules.rules()) {
			Target route = route(rule, rule.pool(), pools);
			this.byRule.put(rule.name(), route);
			this.byPool.putIfAbsent(rule.pool(), route);
		}
	}

	/**
	 * Checks that all pools exist.
	 * @throws InvalidPrefixRuleException if a pool does not exist
	 */
	public static void check(PrefixRules rules, Set<String> pools) {
		if (!pools.contains(rules.defaultPool())) {
			throw new InvalidPrefixRuleException(null, rules.defaultPool(), new TreeSet<>(pools));
		}
		for (PrefixRule rule : rules.rules()) {
			if (!pools.contains(rule.pool())) {
				throw new InvalidPrefixRuleException(rule, rule.pool(), new TreeSet<>(pools));
			}
		}
	}

	private static Target route(@Nullable PrefixRule rule, String name, Map<String, Pool> pools) {
		Pool pool = pools.get(name);
		if (pool == null) {
			throw new InvalidPrefixRuleException(rule, name, new TreeSet<>(pools.keySet()));
		}
		RequestFactory requests = pool.requests().by((rule != null) ? rule.shown() : "no rule");
		return new Target(pool, requests, rule);
	}

	public PrefixRules rules() {
		return this.rules;
	}

	/** Returns the target of a key. */
	Target of(@Nullable String key) {
		if (key == null) {
			throw new IllegalArgumentException("'key' must not be null");
		}
		PrefixRule rule = this.rules.ruleOf(key);
		return (rule != null) ? Objects.requireNonNull(this.byRule.get(rule.name())) : this.others;
	}

	/** Returns a target for a pool. */
	Target toPool(String pool) {
		return Objects.requireNonNull(this.byPool.get(pool));
	}

}
