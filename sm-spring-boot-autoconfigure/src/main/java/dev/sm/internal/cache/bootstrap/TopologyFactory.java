package dev.sm.internal.cache.bootstrap;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumAlgorithms;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeDecorator;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.migration.Layout;
import dev.sm.internal.cache.node.NodeBulkhead;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.TaggedContinuum;
import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeFactory;
import dev.sm.storage.NodeStorage;
import org.jspecify.annotations.Nullable;

/**
 * Factory of continua and nodes from a pool's settings.
 */
public final class TopologyFactory {

	/**
	 * Relevant where points of a hash ring coincide: {@code index} restores the original
	 * order.
	 */
	private static final Comparator<NodeSettings> UNNUMBERED = Comparator
		.comparing((NodeSettings node) -> (node.index() != null) ? node.index() : Integer.MAX_VALUE)
		.thenComparing(NodeSettings::continuumName);

	/** Schemes for internal use, which error messages do not list. */
	private static final String OWN_SCHEMES = "sm-";

	private final ContinuumAlgorithms algorithms;

	private final Collection<NodeFactory> factories;

	private final LongSupplier clock;

	private final NearPools near;

	private final NodeDecorator decorator;

	public TopologyFactory(ContinuumAlgorithms algorithms, Collection<NodeFactory> factories, LongSupplier clock) {
		this(algorithms, factories, clock, new NearPools(null, clock), NodeDecorator.NONE);
	}

	TopologyFactory(ContinuumAlgorithms algorithms, Collection<NodeFactory> factories, LongSupplier clock,
			NearPools near, NodeDecorator decorator) {
		this.near = near;
		this.decorator = decorator;
		this.clock = clock;
		this.algorithms = algorithms;
		this.factories = factories;
	}

	/**
	 * Creates the continuum of a pool.
	 * @param weights the weight of each node by id
	 * @throws InvalidPoolException if the algorithm does not accept the settings
	 */
	public Continuum continuum(PoolSettings settings, Map<String, Integer> weights) {
		Set<String> known = this.algorithms.names();
		if (!known.contains(settings.algorithm())) {
			throw new InvalidPoolException(settings.name(),
					"'continuum' is '" + settings.algorithm() + "'; it must be one of " + String.join(", ", known),
					"Set 'sm.cache.pools." + settings.name() + ".continuum' to '"
							+ NearestName.of(settings.algorithm(), known)
							+ "', the nearest name, or add a bean of type ContinuumAlgorithm named '"
							+ settings.algorithm() + "'.");
		}
		Map<String, Integer> named = new LinkedHashMap<>();
		ordered(settings).forEach((node) -> named.put(node.continuumName(), weights.getOrDefault(node.id(), 0)));
		try {
			return create(settings, new ContinuumSpec(settings.algorithm(), named, settings.hash(), null));
		}
		catch (IllegalArgumentException ex) {
			throw new InvalidPoolException(settings.name(), String.valueOf(ex.getMessage()), ex);
		}
	}

	private Continuum create(PoolSettings settings, ContinuumSpec spec) {
		String tag = settings.hashTag();
		if (tag == null || tag.isEmpty()) {
			return this.algorithms.create(spec);
		}
		// checked here, because a migration to another continuum can bring another tag
		if (settings.keyPrefix().chars().anyMatch((ch) -> tag.indexOf(ch) >= 0)) {
			throw new IllegalArgumentException("'key-prefix' must have none of the characters '" + tag
					+ "' of the hash tag, which would hide the keys' own tags (was '" + settings.keyPrefix() + "')");
		}
		boolean knowsTags = ContinuumAlgorithms.builtIn().names().contains(spec.algorithm());
		return knowsTags ? this.algorithms.create(spec.hashTag(tag))
				: new TaggedContinuum(this.algorithms.create(spec), tag);
	}

	/** Creates the continuum of a pool before or after a migration. */
	public Continuum continuum(PoolSettings settings, Layout layout) {
		return continuum(layout.apply(settings), layout.weights());
	}

	private List<NodeSettings> ordered(PoolSettings settings) {
		List<NodeSettings> nodes = new ArrayList<>(settings.nodes());
		if (!this.algorithms.ordered(settings.algorithm())) {
			nodes.sort(UNNUMBERED);
			return nodes;
		}
		Map<Integer, String> seen = new LinkedHashMap<>();
		for (NodeSettings node : nodes) {
			if (node.index() == null) {
				throw new InvalidPoolException(settings.name(),
						"algorithm '" + settings.algorithm() + "' numbers its nodes, and node '" + node.id()
								+ "' has no 'index'",
						"Set 'sm.cache.pools." + settings.name() + ".nodes." + node.id()
								+ ".index' to the node's position: 0 for the first, and every other node's to a different one.");
			}
			String other = seen.putIfAbsent(node.index(), node.id());
			if (other != null) {
				throw new InvalidPoolException(settings.name(),
						"nodes '" + other + "' and '" + node.id() + "' have the same 'index' " + node.index());
			}
		}
		nodes.sort(Comparator.comparing(NodeSettings::index));
		return nodes;
	}

	/** Creates the nodes of a pool. If one fails, all of them are closed. */
	List<PoolNode> nodes(PoolSettings settings, @Nullable ConnectionGuard guard) {
		return nodes(settings, settings.nodes(), 0, guard);
	}

	/**
	 * Creates some nodes of a pool. If one fails, all of them are closed.
	 * @param position the position of the first node
	 */
	List<PoolNode> nodes(PoolSettings settings, List<NodeSettings> wanted, int position,
			@Nullable ConnectionGuard guard) {
		// a command only waits for its node to come back if no other can take it
		boolean alone = settings.type() == PoolSettings.Type.SHARDED && settings.failover() == null;
		return nodes(settings, wanted, position, guard, alone ? settings.timeout() : Duration.ZERO);
	}

	private List<PoolNode> nodes(PoolSettings settings, List<NodeSettings> wanted, int position,
			@Nullable ConnectionGuard guard, Duration reconnectWait) {
		List<PoolNode> nodes = new ArrayList<>();
		List<PoolNode> opened = new ArrayList<>();
		try {
			for (NodeSettings node : wanted) {
				List<PoolNode> readReplicas = nodes(settings, readReplicas(node), 0, null, Duration.ZERO);
				NodeConfig config = new NodeConfig(node.id(), node.url(), node.username(), node.password(),
						settings.timeout(), node.ssl(), guard, reconnectWait);
				opened.addAll(readReplicas);
				PoolNode created = new PoolNode(node, position + nodes.size(),
						this.near.wrap(settings, node, storage(settings, node, config)), bulkhead(settings),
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
		return new NodeBulkhead(settings.health(), settings.timeout().toNanos(), this.clock);
	}

	private NodeStorage storage(PoolSettings settings, NodeSettings node, NodeConfig config) {
		Set<String> known = new TreeSet<>();
		for (NodeFactory factory : this.factories) {
			if (factory.schemes().contains(node.scheme())) {
				return this.decorator.decorate(settings.name(), node.id(), settings.timeout(), factory.create(config));
			}
			factory.schemes().stream().filter((scheme) -> !scheme.startsWith(OWN_SCHEMES)).forEach(known::add);
		}
		String found = node.scheme().isEmpty() ? "no scheme" : "the scheme '" + node.scheme() + "'";
		throw new InvalidPoolException(settings.name(),
				"'url' of node '" + node.id() + "' has " + found + "; it must be one of " + String.join(", ", known),
				"Set 'sm.cache.pools." + settings.name() + ".nodes." + node.id() + ".url' to a URL that starts with "
						+ String.join(": or ", known) + ":, or add a bean of type NodeFactory for '" + node.scheme()
						+ "'.");
	}

}
