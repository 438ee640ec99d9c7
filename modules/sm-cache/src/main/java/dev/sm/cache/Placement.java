package dev.sm.cache;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Says which node of a pool has a key, and why. Immutable.
 *
 * @param key the key
 * @param node the node that the key is placed on
 * @param nodes the nodes in order of preference, starting with {@code node}
 * @param why the facts behind that choice by name, each a string, a number or a boolean
 */
public record Placement(String key, String node, List<String> nodes, Map<String, Object> why) {

	public Placement {
		nodes = List.copyOf(nodes);
		why = Collections.unmodifiableMap(new LinkedHashMap<>(why));
	}

}
