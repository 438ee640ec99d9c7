package dev.sm.internal.cache.bootstrap;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

import dev.sm.cache.MigrationPlan;
import dev.sm.cache.MigrationRefusedException;
import dev.sm.continuum.ContinuumDiff;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.internal.cache.InvalidPoolException;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.cache.PoolSettings;
import dev.sm.internal.cache.migration.Layout;
import dev.sm.internal.cache.migration.Phase;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.pool.Pool;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeSize;
import org.jspecify.annotations.Nullable;

import static dev.sm.internal.cache.migration.Phase.refused;

/**
 * Checks the layout that a migration asks for, and estimates how much it would move. It
 * changes nothing. Thread-safe.
 */
final class MigrationPlanner {

	private static final int MAX_SHOWN_LENGTH = 64;

	private static final Duration MEASURE_TIMEOUT = Duration.ofSeconds(5);

	private final Map<String, Pool> pools;

	private final ContinuumFactory factory;

	private final Map<String, Share> shares = new ConcurrentHashMap<>();

	MigrationPlanner(Map<String, Pool> pools, ContinuumFactory factory) {
		this.pools = pools;
		this.factory = factory;
	}

	MigrationPlan plan(String pool, Map<String, Integer> weights, @Nullable ContinuumSpec continuum) {
		Pool known = pool(pool);
		Topology topology = known.topology();
		Layout target = target(pool, currentLayout(topology), weights, continuum);
		ContinuumDiff diff = ContinuumDiff.between(topology.continuum(),
				this.factory.continuum(known.settings(), target));
		Map<String, Double> shares = topology.continuum().shares();
		Set<String> sources = diff.moves().stream().map(ContinuumDiff.Move::from).collect(Collectors.toSet());
		Map<String, NodeSize> sizes = measure(sources.stream().map(topology::named).toList(),
				known.settings().placement().keyPrefix().getBytes(StandardCharsets.UTF_8));
		List<MigrationPlan.Move> moves = diff.moves()
			.stream()
			.map((move) -> estimate(move.share() / shares.getOrDefault(move.from(), 1.0), move, topology,
					sizes.get(topology.named(move.from()).id())))
			.toList();
		return new MigrationPlan(diff.share(), moves);
	}

	/** Returns the sizes that nodes report in time, by node id. */
	private static Map<String, NodeSize> measure(List<PoolNode> nodes, byte[] prefix) {
		Map<String, NodeSize> sizes = new ConcurrentHashMap<>();
		CompletableFuture<Void> measured = Futures.each(nodes,
				(node) -> node.send(new MigrationCommand.Measure(prefix), null)
					.thenAccept((size) -> sizes.put(node.id(), size)));
		Futures.await(measured, MEASURE_TIMEOUT);
		return Map.copyOf(sizes);
	}

	/**
	 * Estimates the keys and bytes of one move.
	 * @param part the fraction of the old node's keys that move
	 * @param held the size of the old node, or {@code null} if it is unknown
	 */
	private static MigrationPlan.Move estimate(double part, ContinuumDiff.Move move, Topology topology,
			@Nullable NodeSize held) {
		Long bytes = (held != null) ? held.bytes() : null;
		Long movedKeys = (held != null) ? Math.round(part * held.keys()) : null;
		Long movedBytes = (bytes != null) ? Math.round(part * bytes) : null;
		return new MigrationPlan.Move(topology.named(move.from()).id(), topology.named(move.to()).id(), move.share(),
				movedKeys, movedBytes);
	}

	/**
	 * Returns the share of the key space that a migration moves: 0 to 1. The result is
	 * cached, because it takes milliseconds and status pages request it often.
	 */
	double share(String pool, Layout from, Layout to) {
		Pool known = pool(pool);
		Share last = this.shares.get(pool);
		if (last == null || !last.from().equals(from) || !last.to().equals(to)) {
			ContinuumDiff diff = ContinuumDiff.between(this.factory.continuum(known.settings(), from),
					this.factory.continuum(known.settings(), to));
			last = new Share(from, to, diff.share());
			this.shares.put(pool, last);
		}
		return last.share();
	}

	Pool pool(String pool) {
		Pool known = this.pools.get(pool);
		if (known == null) {
			throw new MigrationRefusedException("there is no pool '" + abbreviate(pool) + "'; there are "
					+ String.join(", ", new TreeSet<>(this.pools.keySet())), true);
		}
		return known;
	}

	/** Returns the given weights for all configured nodes, with 0 for those not named. */
	Map<String, Integer> forAllNodes(String pool, Map<String, Integer> weights) {
		Map<String, Integer> complete = new LinkedHashMap<>();
		pool(pool).topology().nodes().forEach((node) -> complete.put(node.id(), weights.getOrDefault(node.id(), 0)));
		return complete;
	}

	private static Layout currentLayout(Topology topology) {
		ContinuumSpec now = topology.continuum().spec();
		return new Layout(topology.weights(), now.algorithm(), now.hash(),
				Objects.requireNonNullElse(now.hashTag(), ""));
	}

	/**
	 * Returns the layout after a migration.
	 * @param weights the requested weights; empty for the current ones if the continuum
	 * changes
	 * @param continuum the requested continuum, or {@code null}
	 * @throws MigrationRefusedException if the request is invalid
	 */
	Layout target(String pool, Layout now, Map<String, Integer> weights, @Nullable ContinuumSpec continuum) {
		PoolSettings settings = pool(pool).settings();
		Map<String, Integer> complete = forAllNodes(pool,
				(weights.isEmpty() && continuum != null) ? now.weights() : weights);
		checkWeights(pool, complete.keySet(), weights);
		if (Phase.nodesWithKeys(complete).isEmpty()) {
			throw refused("at least one node of pool '" + pool + "' must have a weight above 0");
		}
		try {
			Layout target = (continuum == null) ? now.withWeights(complete) : Layout.of(
					now.apply(settings).withContinuum(continuum.algorithm(), continuum.hash(), continuum.hashTag()),
					complete);
			// Building the continuum checks that the algorithm accepts the layout.
			this.factory.continuum(settings, target);
			return target;
		}
		catch (InvalidPoolException ex) {
			throw refused(String.valueOf(ex.getMessage()));
		}
	}

	/**
	 * Cuts a name from a request, and replaces control characters such as line breaks.
	 */
	private static String abbreviate(String name) {
		String shown = (name.length() > MAX_SHOWN_LENGTH) ? name.substring(0, MAX_SHOWN_LENGTH) + "..." : name;
		return shown.replaceAll("\\p{Cc}", "?");
	}

	private static void checkWeights(String pool, Set<String> nodes, Map<String, Integer> weights) {
		weights.forEach((node, weight) -> {
			if (!nodes.contains(node)) {
				throw refused("node '" + abbreviate(node) + "' is not configured in pool '" + pool
						+ "'; configured are " + String.join(", ", new TreeSet<>(nodes)));
			}
			if (weight < 0 || weight > NodeSettings.MAX_WEIGHT) {
				throw refused("the weight of node '" + node + "' must be between 0 and " + NodeSettings.MAX_WEIGHT
						+ " (was " + weight + ")");
			}
		});
	}

	/** Cached share of the key space that moves between two layouts. */
	private record Share(Layout from, Layout to, double share) {

	}

}
