package dev.sm.internal.cache.migration;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.PoolSettings.OnChange;
import dev.sm.internal.start.RelaxedNames;

/**
 * The weights that a pool uses after a start or a refresh. The first start stores the
 * configured weights. From then on the stored ones count, because the keys were placed by
 * them, and only a migration changes them.
 *
 * @param weights the stored weight of each configured node, or 0 if it has none
 * @param warnings what to log about configured weights that are ignored
 */
public record InitialWeights(Map<String, Integer> weights, List<String> warnings) {

	/**
	 * Compares the stored weights with the configured ones, and applies the pool's
	 * {@code on-change} setting if they differ.
	 * @throws InvalidPoolException if the pool must not start
	 */
	public static InitialWeights of(PoolSettings settings, Map<String, Integer> stored) {
		Map<String, Integer> configured = configured(settings);
		requireNodes(settings, stored);
		Map<String, Integer> weights = new LinkedHashMap<>();
		configured.keySet().forEach((node) -> weights.put(node, stored.getOrDefault(node, 0)));
		if (weights.equals(configured) || settings.migration().onChange() == OnChange.MIGRATE) {
			return new InitialWeights(weights, List.of());
		}
		if (settings.migration().onChange() == OnChange.FAIL) {
			String pool = "sm.cache.pools." + settings.name();
			throw new InvalidPoolException(settings.name(),
					"the stored weights " + new TreeMap<>(stored) + " differ from the configured weights "
							+ new TreeMap<>(configured) + ", and 'on-change' is 'fail'",
					"Set the weights below '" + pool
							+ ".nodes' to the stored ones, migrate the pool to the new ones, or set '" + pool
							+ ".on-change' to keep.");
		}
		return new InitialWeights(weights, warnings(settings.name(), stored, configured));
	}

	public static Map<String, Integer> configured(PoolSettings settings) {
		Map<String, Integer> weights = new LinkedHashMap<>();
		settings.nodes().forEach((node) -> weights.put(node.id(), node.weight()));
		return weights;
	}

	/**
	 * Fails if a node holds keys according to the stored weights, but is not configured.
	 */
	public static void requireNodes(PoolSettings settings, Map<String, Integer> stored) {
		String pool = settings.name();
		Map<String, Integer> configured = configured(settings);
		stored.forEach((node, weight) -> {
			if (weight > 0 && !configured.containsKey(node)) {
				throw new InvalidPoolException(pool, "node '" + node + "' has a stored weight of " + weight
						+ ", so it holds keys and must be configured until a migration has removed it. Configured nodes: "
						+ new TreeMap<>(configured).keySet(), stepsToReplace(pool, node, configured.keySet()));
			}
		});
	}

	private static String stepsToReplace(String pool, String node, Set<String> configured) {
		String key = "sm.cache.pools." + pool;
		String startEmpty = "stop all instances, and set '" + key + ".key-prefix' to a new value.";
		String spelling = RelaxedNames.spellingAmong(configured, node);
		if (!spelling.equals(node)) {
			// Spring Boot binds both spellings as one node, so it cannot be added.
			return "'" + node + "' is another spelling of the node '" + spelling
					+ "'. If you have renamed the node, restore its name. Otherwise start with an empty cache: "
					+ startEmpty;
		}
		return "Set '" + key + ".nodes." + node
				+ ".url' again. If its server is gone or never existed, use an empty server, or an unused database"
				+ " such as redis://HOST:6379/1. Then run a migration whose 'nodes' omit '" + node
				+ "', and remove it from the configuration. To start with an empty cache instead, " + startEmpty;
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
