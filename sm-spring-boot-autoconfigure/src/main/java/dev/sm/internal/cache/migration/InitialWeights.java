package dev.sm.internal.cache.migration;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettings.OnChange;

/**
 * Decision about the weights that a pool starts with. The coordination store owns the
 * weights. The first start writes the configured ones, and every later start compares
 * them. Pure.
 *
 * @param weights the weight of each configured node
 */
public record InitialWeights(Map<String, Integer> weights, List<String> warnings) {

	/**
	 * Decides between stored and configured weights.
	 * @throws InvalidPoolException if the pool must not start
	 */
	public static InitialWeights of(PoolSettings settings, Map<String, Integer> stored) {
		Map<String, Integer> configured = configured(settings);
		refuseMissing(settings, stored);
		Map<String, Integer> weights = new LinkedHashMap<>();
		configured.keySet().forEach((node) -> weights.put(node, stored.getOrDefault(node, 0)));
		if (weights.equals(configured)) {
			return new InitialWeights(weights, List.of());
		}
		if (settings.onChange() == OnChange.FAIL) {
			String pool = "sm.cache.pools." + settings.name();
			throw new InvalidPoolException(settings.name(),
					"the stored weights " + new TreeMap<>(stored) + " differ from the configured weights "
							+ new TreeMap<>(configured) + ", and 'on-change' is 'fail'",
					"Set the weights below '" + pool
							+ ".nodes' to the stored ones, migrate the pool to the new ones, or set '" + pool
							+ ".on-change' to keep.");
		}
		if (settings.onChange() == OnChange.MIGRATE) {
			return new InitialWeights(weights, List.of());
		}
		return new InitialWeights(weights, warnings(settings.name(), stored, configured));
	}

	public static Map<String, Integer> configured(PoolSettings settings) {
		Map<String, Integer> weights = new LinkedHashMap<>();
		settings.nodes().forEach((node) -> weights.put(node.id(), node.weight()));
		return weights;
	}

	/** Rejects a configuration without a node that holds keys. */
	public static void refuseMissing(PoolSettings settings, Map<String, Integer> stored) {
		String pool = settings.name();
		Map<String, Integer> configured = configured(settings);
		stored.forEach((node, weight) -> {
			if (weight > 0 && !configured.containsKey(node)) {
				throw new InvalidPoolException(pool,
						"node '" + node + "' has a stored weight of " + weight
								+ ", so it holds keys and must be configured. Configured nodes: "
								+ new TreeMap<>(configured).keySet());
			}
		});
	}

	private static List<String> warnings(String pool, Map<String, Integer> stored, Map<String, Integer> configured) {
		List<String> warnings = new ArrayList<>();
		warnings.add("Pool '" + pool + "' keeps its stored weights " + new TreeMap<>(stored)
				+ ", which differ from the configured weights " + new TreeMap<>(configured));
		configured.forEach((node, weight) -> {
			if (!stored.containsKey(node)) {
				warnings.add("Node '" + node + "' of pool '" + pool
						+ "' has no stored weight, so it holds no keys. Start a migration to use it");
			}
		});
		return warnings;
	}

}
