package dev.sm.internal.cache.bootstrap;

import java.time.Duration;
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
 * Users and passwords of nodes, which may change while a pool is in use.
 */
final class NodeCredentials {

	private static final Pattern IN_URL = Pattern.compile("(?<=^[\\w+.-]{1,40}://)[^/?#]*@");

	private NodeCredentials() {
	}

	/** A node without its credentials and without its way to make a TLS context. */
	static NodeSettings strip(NodeSettings node) {
		return new NodeSettings(node.id(), strip(node.url()), node.weight(), node.label(), node.index(), null, null,
				null, node.zone(), node.readFrom().stream().map(NodeCredentials::strip).toList());
	}

	private static String strip(String url) {
		return IN_URL.matcher(url).replaceFirst("");
	}

	/**
	 * Lets new connections use the configured credentials.
	 * @param next the settings that were read, of the same nodes or more
	 * @throws InvalidPoolException if a node cannot do this
	 */
	static void apply(PoolSettings now, PoolSettings next, List<PoolNode> nodes) {
		Map<String, NodeSettings> before = byId(now);
		Map<String, NodeSettings> after = byId(next);
		for (PoolNode node : nodes) {
			NodeSettings old = before.get(node.id());
			NodeSettings settings = after.get(node.id());
			if (old != null && settings != null && !change(node, settings, next.timeout())
					&& !settings.weight(0).ssl(null).equals(old.weight(0).ssl(null))) {
				throw new InvalidPoolException(next.name(), "node '" + node.id()
						+ "' cannot change its user or password at runtime. Restart the instances");
			}
		}
	}

	private static Map<String, NodeSettings> byId(PoolSettings settings) {
		return settings.nodes().stream().collect(Collectors.toMap(NodeSettings::id, Function.identity()));
	}

	private static boolean change(PoolNode node, NodeSettings settings, Duration timeout) {
		boolean changed = node.storage()
			.changeCredentials(new NodeConfig(settings.id(), settings.url(), settings.username(), settings.password(),
					timeout, null));
		for (int i = 0; i < node.readReplicas().size(); i++) {
			changed &= change(node.readReplicas().get(i), settings.readReplica(i), timeout);
		}
		return changed;
	}

}
