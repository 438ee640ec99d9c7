package dev.sm.internal.cache.bootstrap;

import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.MigrationSettings;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PlacementSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.migration.InitialWeights;
import dev.sm.internal.cache.migration.Phase;

import org.springframework.util.ReflectionUtils;

/**
 * The validated difference between the current and the refreshed configuration of a pool.
 * {@link PoolRefresher} applies it.
 *
 * @param settings the new settings, including the nodes that are no longer configured,
 * with weight 0
 */
record PoolChange(PoolSettings settings, List<NodeSettings> added, InitialWeights weights) {

	/** The settings that may change at runtime. */
	private static final Set<String> CHANGEABLE = Set.of("onChange", "nodes");

	/**
	 * The settings that the coordination store decides once a pool has migrated to
	 * another continuum.
	 */
	private static final Set<String> CONTINUUM_SETTINGS = Set.of("algorithm", "hash", "hashTag");

	/**
	 * Compares two configurations of a pool.
	 * @param phase the migration phase of the pool
	 * @throws InvalidPoolException if a setting cannot change at runtime
	 */
	static PoolChange of(PoolSettings now, PoolSettings next, Phase phase) {
		checkFixedSettings(now, next, phase.to().algorithm() != null);
		InitialWeights.requireNodes(next, phase.from().weights());
		InitialWeights.requireNodes(next, phase.to().weights());
		Map<String, NodeSettings> known = new LinkedHashMap<>();
		now.nodes().forEach((node) -> known.put(node.id(), node));
		List<NodeSettings> added = new ArrayList<>();
		for (NodeSettings node : next.nodes()) {
			NodeSettings before = known.remove(node.id());
			if (before == null) {
				added.add(node);
			}
			else {
				checkSameNode(next.name(), before, node);
			}
		}
		List<NodeSettings> all = new ArrayList<>(next.nodes());
		known.values().forEach((gone) -> all.add(gone.weight(0)));
		PoolSettings settings = next.withNodes(all);
		return new PoolChange(settings, added, InitialWeights.of(settings, phase.to().weights()));
	}

	/**
	 * Checks the changes of a replicated pool.
	 * @throws InvalidPoolException if more than credentials has changed
	 */
	static void refuseAllButCredentials(PoolSettings now, PoolSettings next) {
		checkFixedSettings(now, next, false);
		Set<NodeSettings> before = now.nodes().stream().map(NodeCredentials::strip).collect(Collectors.toSet());
		if (!before.equals(next.nodes().stream().map(NodeCredentials::strip).collect(Collectors.toSet()))) {
			throw new InvalidPoolException(next.name(), "its nodes can only change their credentials at runtime,"
					+ " because it is replicated. Restart the instances");
		}
	}

	/** Whether the configured weights equal the stored ones. */
	boolean weightsMatch() {
		return this.weights.weights().equals(InitialWeights.configured(this.settings));
	}

	/**
	 * Fails if a setting has changed that is fixed at runtime. It goes through all
	 * components of the record, so a setting that is added later is fixed by default.
	 */
	private static void checkFixedSettings(PoolSettings now, PoolSettings next, boolean migrated) {
		Map<String, String> nextValues = valuesByName(next);
		valuesByName(now).forEach((name, value) -> {
			boolean mayChange = CHANGEABLE.contains(name) || (migrated && CONTINUUM_SETTINGS.contains(name));
			if (!mayChange && !value.equals(nextValues.get(name))) {
				throw new InvalidPoolException(next.name(),
						"'" + propertyName(name) + "' cannot change at runtime: it was '" + value + "' and is '"
								+ nextValues.get(name) + "'. Restart the instances, or restore the old value");
			}
		});
	}

	/** Lists the settings of placement and migration singly, because some may change. */
	private static Map<String, String> valuesByName(Object settings) {
		Map<String, String> values = new LinkedHashMap<>();
		for (RecordComponent component : settings.getClass().getRecordComponents()) {
			Object value = ReflectionUtils.invokeMethod(component.getAccessor(), settings);
			if (value instanceof PlacementSettings || value instanceof MigrationSettings) {
				values.putAll(valuesByName(value));
			}
			else {
				values.put(component.getName(), String.valueOf(value));
			}
		}
		return values;
	}

	private static String propertyName(String name) {
		return switch (name) {
			case "algorithm" -> "continuum";
			case "rate", "fence" -> "migration-" + name;
			default -> name.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
		};
	}

	/**
	 * Fails if more than a node's weight and credentials has changed. With another
	 * address, label or index, keys would be looked for where they are not stored.
	 */
	private static void checkSameNode(String pool, NodeSettings before, NodeSettings now) {
		if (!NodeCredentials.strip(before).weight(0).equals(NodeCredentials.strip(now).weight(0))) {
			throw new InvalidPoolException(pool, "node '" + now.id()
					+ "' can only change its weight and credentials at runtime. To move it to another server, or to"
					+ " change its label or index, configure a node with another id, or restart the instances");
		}
	}

}
