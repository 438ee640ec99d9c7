package dev.sm.internal.cache.migration;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import dev.sm.internal.cache.PoolSettings;

/**
 * Text format that describes how a pool places keys, apart from the weights. A first line
 * with the version is followed by lines {@code name=value}, and {@code node.ID=} with
 * label and index. All of this decides where a key is, so none of it may change while
 * nodes hold keys.
 */
public final class PlacementDocument {

	private static final String HEADER = "sm-placement 1";

	private static final Set<String> CONTINUUM_SETTINGS = Set.of("continuum", "hash", "hash-tag");

	private PlacementDocument() {
	}

	public static String format(PoolSettings settings, Collection<String> nodes) {
		StringBuilder text = new StringBuilder(HEADER).append('\n');
		text.append("continuum=").append(settings.placement().algorithm()).append('\n');
		text.append("hash=")
			.append((settings.placement().hash() != null) ? settings.placement().hash() : "")
			.append('\n');
		text.append("hash-tag=")
			.append((settings.placement().hashTag() != null) ? settings.placement().hashTag() : "{}")
			.append('\n');
		text.append("key-prefix=").append(settings.placement().keyPrefix()).append('\n');
		Map<String, String> labels = new TreeMap<>();
		settings.nodes().forEach((node) -> {
			if (nodes.contains(node.id())) {
				labels.put(node.id(), node.continuumName() + ((node.index() != null) ? " " + node.index() : ""));
			}
		});
		labels.forEach((id, label) -> text.append("node.").append(id).append('=').append(label).append('\n'));
		return text.toString();
	}

	/**
	 * Describes for operators how two placements differ. A node that only one of them has
	 * is no difference.
	 * @param migrated whether the pool has migrated to another continuum. The phase then
	 * names the continuum, so it is not compared here
	 * @return one text for each difference
	 */
	static List<String> differences(String stored, String configured, boolean migrated) {
		Map<String, String> before = values(stored);
		Map<String, String> now = values(configured);
		List<String> differences = new ArrayList<>();
		before.forEach((name, value) -> {
			String other = now.get(name);
			boolean mayDiffer = migrated && CONTINUUM_SETTINGS.contains(name);
			if (other != null && !other.equals(value) && !mayDiffer) {
				String what = name.startsWith("node.") ? "label or index of node '" + name.substring(5) + "'"
						: "'" + name + "'";
				differences.add(what + " was '" + value + "' and is '" + other + "'");
			}
		});
		return differences;
	}

	public static Map<String, String> values(String text) {
		Map<String, String> values = new TreeMap<>();
		for (String line : text.split("\n", -1)) {
			int equals = line.indexOf('=');
			if (equals > 0) {
				values.put(line.substring(0, equals), line.substring(equals + 1));
			}
		}
		return values;
	}

}
