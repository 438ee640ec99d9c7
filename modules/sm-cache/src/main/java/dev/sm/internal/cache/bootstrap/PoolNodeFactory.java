package dev.sm.internal.cache.bootstrap;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NearCache;
import dev.sm.internal.cache.NearSettings;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.node.NodeBulkhead;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeFactory;
import dev.sm.storage.NodeStorage;
import dev.sm.storage.TrackingStorage;
import org.jspecify.annotations.Nullable;

/**
 * Creates the nodes of pools, each with its storage, bulkhead and read replicas. It also
 * keeps the near cache of each pool, so that nodes added later share it.
 */
final class PoolNodeFactory {

	/** The prefix of sm's internal URL schemes, which error messages do not suggest. */
	private static final String INTERNAL_SCHEME_PREFIX = "sm-";

	private final PoolComponents components;

	private final Map<String, NearCache> nearCaches = new ConcurrentHashMap<>();

	PoolNodeFactory(PoolComponents components) {
		this.components = components;
	}

	@Nullable NearCache nearCache(String pool) {
		return this.nearCaches.get(pool);
	}

	/**
	 * Creates some nodes of a pool. If one fails, all of them are closed.
	 * @param position the position of the first node
	 */
	List<PoolNode> create(PoolSettings settings, List<NodeSettings> wanted, int position,
			@Nullable ConnectionGuard guard) {
		// A command waits for its node to reconnect only if there is no replica and no
		// failover pool that could serve it instead.
		boolean noFallback = settings.type() == PoolSettings.Type.SHARDED && settings.failover() == null;
		return create(settings, wanted, position, guard, noFallback ? settings.timeout() : Duration.ZERO);
	}

	private List<PoolNode> create(PoolSettings settings, List<NodeSettings> wanted, int position,
			@Nullable ConnectionGuard guard, Duration reconnectWait) {
		List<PoolNode> nodes = new ArrayList<>();
		List<PoolNode> opened = new ArrayList<>();
		try {
			for (NodeSettings node : wanted) {
				List<PoolNode> readReplicas = create(settings, readReplicas(node), 0, null, Duration.ZERO);
				NodeConfig config = new NodeConfig(node.id(), node.url(), node.username(), node.password(),
						settings.timeout(), node.ssl(), guard, reconnectWait);
				opened.addAll(readReplicas);
				PoolNode created = new PoolNode(node, position + nodes.size(),
						withNearCache(settings, node, storage(settings, node, config)), bulkhead(settings),
						readReplicas);
				opened.add(created);
				nodes.add(created);
			}
			return nodes;
		}
		catch (RuntimeException ex) {
			opened.forEach((node) -> node.storage().close());
			throw ex;
		}
	}

	private static List<NodeSettings> readReplicas(NodeSettings node) {
		return IntStream.range(0, node.readFrom().size()).mapToObj(node::readReplica).toList();
	}

	private NodeBulkhead bulkhead(PoolSettings settings) {
		return new NodeBulkhead(settings.health(), settings.timeout().toNanos(), this.components.clock());
	}

	private NodeStorage storage(PoolSettings settings, NodeSettings node, NodeConfig config) {
		Set<String> known = new TreeSet<>();
		for (NodeFactory factory : this.components.nodeFactories()) {
			if (factory.schemes().contains(node.scheme())) {
				return this.components.decorator()
					.decorate(settings.name(), node.id(), settings.timeout(), factory.create(config));
			}
			known.addAll(factory.schemes());
		}
		known.removeIf((scheme) -> scheme.startsWith(INTERNAL_SCHEME_PREFIX));
		String found = node.scheme().isEmpty() ? "no scheme" : "the scheme '" + node.scheme() + "'";
		throw new InvalidPoolException(settings.name(),
				"'url' of node '" + node.id() + "' has " + found + "; it must be one of " + String.join(", ", known),
				"Set 'sm.cache.pools." + settings.name() + ".nodes." + node.id() + ".url' to a URL that starts with "
						+ String.join(": or ", known) + ":, or add a bean of type NodeFactory for '" + node.scheme()
						+ "'.");
	}

	/**
	 * Wraps a node in the pool's near cache, if it has one. A memory node is returned as
	 * it is, because its values are already in this JVM.
	 * @throws InvalidPoolException if the node does not support near caches
	 */
	private NodeStorage withNearCache(PoolSettings settings, NodeSettings node, NodeStorage storage) {
		NearSettings near = settings.near();
		if (near == null || "memory".equals(node.scheme())) {
			return storage;
		}
		NearCache.Factory factory = this.components.nearCaches();
		if (factory == null || !(storage instanceof TrackingStorage tracking)) {
			storage.close();
			throw new InvalidPoolException(settings.name(),
					(factory == null)
							? "'near-cache.enabled' needs com.github.ben-manes.caffeine:caffeine on the class path"
							: "'near-cache.enabled' needs nodes that send invalidations, but node '" + node.id() + "' ("
									+ node.scheme() + ") does not");
		}
		return this.nearCaches.computeIfAbsent(settings.name(), (name) -> factory.create(near, this.components.clock()))
			.of(tracking, settings.type() == PoolSettings.Type.REPLICATED);
	}

}
