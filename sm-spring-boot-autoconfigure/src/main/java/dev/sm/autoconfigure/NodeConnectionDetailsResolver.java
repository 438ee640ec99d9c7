package dev.sm.autoconfigure;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

import dev.sm.autoconfigure.properties.CacheProperties;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.util.StringUtils;

/**
 * Resolver that finds the connection details of each node.
 */
final class NodeConnectionDetailsResolver {

	private static final Logger logger = LoggerFactory.getLogger(NodeConnectionDetailsResolver.class);

	/**
	 * The id of a node without a configured name, also used for the Redis of Spring Boot.
	 */
	private static final String UNNAMED = "redis";

	private final Map<String, NodeConnectionDetails> details;

	/** The configured pools, or one with the nodes that have connection details. */
	private final Map<String, CacheProperties.Pool> pools;

	NodeConnectionDetailsResolver(Map<String, NodeConnectionDetails> details, Map<String, CacheProperties.Pool> pools) {
		this.details = details;
		this.pools = pools;
	}

	Map<String, CacheProperties.Pool> pools() {
		return this.pools;
	}

	/** Finds beans with connection details, and logs those that match no node. */
	static NodeConnectionDetailsResolver of(ListableBeanFactory beans, CacheProperties properties) {
		Map<String, NodeConnectionDetails> details = beans.getBeansOfType(NodeConnectionDetails.class);
		Map<String, CacheProperties.Pool> pools = new LinkedHashMap<>(properties.pools());
		if (pools.isEmpty() && details.values().stream().anyMatch(NodeConnectionDetailsResolver::isForDefault)) {
			pools.put(DefaultPool.NAME, new Binder().bindOrCreate("", Bindable.of(CacheProperties.Pool.class)));
		}
		NodeConnectionDetailsResolver nodes = new NodeConnectionDetailsResolver(details, pools);
		details.forEach(nodes::logIfUnused);
		return nodes;
	}

	private static boolean isForDefault(NodeConnectionDetails node) {
		return node.getPool() == null || DefaultPool.NAME.equals(node.getPool());
	}

	/** The details by node id. Fails the start if there are two for one node. */
	Map<String, NodeConnectionDetails> of(String name, CacheProperties.Pool pool) {
		Map<String, NodeConnectionDetails> found = new LinkedHashMap<>();
		Map<String, String> beans = new LinkedHashMap<>();
		this.details.forEach((bean, node) -> {
			String id = name.equals(pool(node)) ? id(node, pool) : null;
			if (id != null) {
				String other = beans.put(id, bean);
				if (other != null) {
					String both = "the beans '" + other + "' and '" + bean + "'";
					throw new StartFailureException(
							"The node '" + id + "' of the pool '" + name + "' has several connection details: " + both
									+ ".",
							"Keep one of " + both + ", or let each return a different 'getNode()' or 'getPool()'.");
				}
				found.put(id, node);
			}
		});
		return found;
	}

	private @Nullable String pool(NodeConnectionDetails node) {
		String pool = node.getPool();
		Set<String> names = this.pools.keySet();
		if (pool != null) {
			return names.contains(pool) ? pool : null;
		}
		return DefaultPool.nameAmong(names);
	}

	private static @Nullable String id(NodeConnectionDetails node, CacheProperties.Pool pool) {
		Map<String, CacheProperties.Node> configured = pool.nodes();
		String id = node.getNode();
		if (configured.isEmpty()) {
			return (id != null) ? id : UNNAMED;
		}
		if (id != null) {
			return configured.containsKey(id) ? id : null;
		}
		List<String> candidates = configured.entrySet()
			.stream()
			.filter((entry) -> isRedis(entry.getValue()))
			.map(Map.Entry::getKey)
			.toList();
		return (candidates.size() == 1) ? candidates.get(0) : null;
	}

	private static boolean isRedis(CacheProperties.Node node) {
		String url = node.url();
		return !StringUtils.hasText(url) || url.trim().regionMatches(true, 0, "redis", 0, "redis".length());
	}

	private void logIfUnused(String bean, NodeConnectionDetails node) {
		String name = pool(node);
		CacheProperties.Pool pool = (name != null) ? this.pools.get(name) : null;
		if (pool == null) {
			logger.info("Connection details '{}' are not used: they are for {}, but the pools are {}", bean,
					(node.getPool() != null) ? "pool '" + node.getPool() + "'" : "the pool 'default' or the only pool",
					new TreeSet<>(this.pools.keySet()));
		}
		else if (id(node, pool) == null) {
			logger.info("Connection details '{}' are not used: they are for {} of pool '{}', whose nodes are {}", bean,
					(node.getNode() != null) ? "node '" + node.getNode() + "'" : "the only Redis node", name,
					new TreeSet<>(pool.nodes().keySet()));
		}
	}

}
