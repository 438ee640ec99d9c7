package dev.sm.internal.cache.bootstrap;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.storage.NodeConfig;

/**
 * Passes changed user names and passwords to the nodes of a running pool.
 */
final class NodeCredentials {

	private static final Pattern IN_URL = Pattern.compile("(?<=^[\\w+.-]{1,40}://)[^/?#]*@");

	private NodeCredentials() {
	}

	/**
	 * Returns the settings without credentials and the supplier of TLS contexts, so that
	 * a comparison shows whether anything else has changed.
	 */
	static NodeSettings strip(NodeSettings node) {
		return new NodeSettings(node.id(), strip(node.url()), node.weight(), node.label(), node.index(), null, null,
				null, node.zone(), node.readFrom().stream().map(NodeCredentials::strip).toList());
	}

	private static String strip(String url) {
		return IN_URL.matcher(url).replaceFirst("");
	}

	/**
	 * Makes new connections use the refreshed credentials, on all nodes or on none.
	 * @param now the settings with the credentials in use
	 * @param next the refreshed settings
	 * @throws InvalidPoolException if the credentials of a node have changed, and its
	 * type cannot change them at runtime
	 */
	static void apply(PoolSettings now, PoolSettings next, List<PoolNode> nodes) {
		Map<String, NodeSettings> before = byId(now);
		Map<String, NodeSettings> after = byId(next);
		List<Change> changes = new ArrayList<>();
		for (PoolNode node : nodes) {
			NodeSettings old = before.get(node.id());
			NodeSettings settings = after.get(node.id());
			if (old != null && settings != null && !settings.weight(0).ssl(null).equals(old.weight(0).ssl(null))) {
				changes.add(new Change(node, old, settings));
			}
		}
		// Passing the credentials in use changes nothing, but shows which nodes refuse.
		changes.forEach((change) -> requireChange(change.node(), change.before(), now));
		try {
			changes.forEach((change) -> requireChange(change.node(), change.after(), next));
		}
		catch (RuntimeException ex) {
			// Only a node itself can tell that its new credentials are malformed.
			changes.forEach((change) -> tryChange(change.node(), change.before(), now.timeout()));
			throw ex;
		}
	}

	private static void requireChange(PoolNode node, NodeSettings settings, PoolSettings pool) {
		if (!tryChange(node, settings, pool.timeout())) {
			throw new InvalidPoolException(pool.name(),
					"node '" + node.id() + "' cannot change its user or password at runtime. Restart the instances");
		}
	}

	private static Map<String, NodeSettings> byId(PoolSettings settings) {
		return settings.nodes().stream().collect(Collectors.toMap(NodeSettings::id, Function.identity()));
	}

	/**
	 * Passes the credentials to a node and its read replicas, and returns whether all of
	 * them support that.
	 */
	private static boolean tryChange(PoolNode node, NodeSettings settings, Duration timeout) {
		boolean changed = node.storage()
			.changeCredentials(new NodeConfig(settings.id(), settings.url(), settings.username(), settings.password(),
					timeout, null));
		for (int i = 0; i < node.readReplicas().size(); i++) {
			changed &= tryChange(node.readReplicas().get(i), settings.readReplica(i), timeout);
		}
		return changed;
	}

	private record Change(PoolNode node, NodeSettings before, NodeSettings after) {
	}

}
