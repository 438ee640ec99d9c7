package dev.sm.internal.cache.bootstrap;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumAlgorithms;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.migration.Layout;
import dev.sm.internal.cache.topology.TaggedContinuum;
import dev.sm.internal.start.NearestName;
import org.jspecify.annotations.Nullable;

/**
 * Builds the continuum of a pool from its settings and weights, and explains to the user
 * what is wrong if that is not possible.
 */
public final class ContinuumFactory {

	/**
	 * The order of nodes for algorithms that do not number them. It matters only where
	 * two nodes have the same point on a hash ring. With {@code index}, a user can
	 * reproduce the order of another client.
	 */
	private static final Comparator<NodeSettings> BY_INDEX_THEN_NAME = Comparator
		.comparingInt((NodeSettings node) -> (node.index() != null) ? node.index() : Integer.MAX_VALUE)
		.thenComparing(NodeSettings::continuumName);

	/** twemproxy sorts its servers by the length of their names, and then by bytes. */
	public static final Comparator<NodeSettings> AS_TWEMPROXY = Comparator.comparing(
			(node) -> node.continuumName().getBytes(StandardCharsets.UTF_8),
			Comparator.<byte[]>comparingInt((name) -> name.length).thenComparing(Arrays::compareUnsigned));

	private final ContinuumAlgorithms algorithms;

	public ContinuumFactory(ContinuumAlgorithms algorithms) {
		this.algorithms = algorithms;
	}

	/**
	 * Creates the continuum of a pool.
	 * @param weights the weight of each node by id
	 * @throws InvalidPoolException if the algorithm does not accept the settings
	 */
	public Continuum continuum(PoolSettings settings, Map<String, Integer> weights) {
		Set<String> known = this.algorithms.names();
		if (!known.contains(settings.placement().algorithm())) {
			throw new InvalidPoolException(settings.name(),
					"'continuum' is '" + settings.placement().algorithm() + "'; it must be one of "
							+ String.join(", ", known),
					"Set 'sm.cache.pools." + settings.name() + ".continuum' to '"
							+ NearestName.of(settings.placement().algorithm(), known)
							+ "', the nearest name, or add a bean of type ContinuumAlgorithm named '"
							+ settings.placement().algorithm() + "'.");
		}
		Map<String, Integer> named = new LinkedHashMap<>();
		orderedNodes(settings).forEach((node) -> named.put(node.continuumName(), weights.getOrDefault(node.id(), 0)));
		try {
			return create(settings,
					new ContinuumSpec(settings.placement().algorithm(), named, settings.placement().hash(), null));
		}
		catch (IllegalArgumentException ex) {
			throw new InvalidPoolException(settings.name(), String.valueOf(ex.getMessage()), ex);
		}
	}

	private Continuum create(PoolSettings settings, ContinuumSpec spec) {
		String tag = settings.placement().hashTag();
		if (tag == null || tag.isEmpty()) {
			return this.algorithms.create(spec);
		}
		// Checking the properties at the start would not be enough, because a migration
		// to another continuum can change the hash tag.
		if (settings.placement().keyPrefix().chars().anyMatch((ch) -> tag.indexOf(ch) >= 0)) {
			throw new IllegalArgumentException("'key-prefix' must have none of the characters '" + tag
					+ "' of the hash tag, which would hide the keys' own tags (was '" + settings.placement().keyPrefix()
					+ "')");
		}
		boolean knowsTags = ContinuumAlgorithms.builtIn().names().contains(spec.algorithm());
		return knowsTags ? this.algorithms.create(spec.hashTag(tag))
				: new TaggedContinuum(this.algorithms.create(spec), tag);
	}

	/** Creates the continuum of a pool before or after a migration. */
	public Continuum continuum(PoolSettings settings, Layout layout) {
		return continuum(layout.apply(settings), layout.weights());
	}

	/** Whether a continuum is twemproxy's {@code modula}: it has one of its hashes. */
	public static boolean isModula(String algorithm, @Nullable String hash) {
		return algorithm.equals("modulo") && hash != null && !hash.startsWith("java");
	}

	private List<NodeSettings> orderedNodes(PoolSettings settings) {
		List<NodeSettings> nodes = new ArrayList<>(settings.nodes());
		if (isModula(settings.placement().algorithm(), settings.placement().hash())
				&& nodes.stream().allMatch((node) -> node.index() == null)) {
			nodes.sort(AS_TWEMPROXY);
			return nodes;
		}
		if (!this.algorithms.ordered(settings.placement().algorithm())) {
			nodes.sort(BY_INDEX_THEN_NAME);
			return nodes;
		}
		Map<Integer, String> seen = new LinkedHashMap<>();
		for (NodeSettings node : nodes) {
			if (node.index() == null) {
				throw new InvalidPoolException(settings.name(),
						"algorithm '" + settings.placement().algorithm() + "' numbers its nodes, and node '" + node.id()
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

}
