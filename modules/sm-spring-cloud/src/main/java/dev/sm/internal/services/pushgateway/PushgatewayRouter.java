package dev.sm.internal.services.pushgateway;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import dev.sm.continuum.Continuum;
import org.jspecify.annotations.Nullable;

/**
 * Selects the gateway of a group by consistent hashing, on the ring that
 * {@link RingStore} has last read. Thread-safe; reads never block.
 */
public final class PushgatewayRouter {

	private static final int MAX_HISTORY = 20;

	private final Function<Map<String, Integer>, Continuum> algorithm;

	private volatile GatewayTopology topology = new GatewayTopology(GatewayRing.EMPTY, null, 0, System.nanoTime(),
			Map.of(), new CompletableFuture<>());

	/** The first topology of each recent set of members, the latest first. */
	private volatile List<GatewayTopology> history = List.of(this.topology);

	/** The gateways of all rings so far. */
	private final Set<String> known = ConcurrentHashMap.newKeySet();

	/**
	 * Creates a router without gateways.
	 * @param algorithm creates a continuum from gateways and their weights, of which at
	 * least one is above 0
	 */
	public PushgatewayRouter(Function<Map<String, Integer>, Continuum> algorithm) {
		this.algorithm = algorithm;
	}

	void use(GatewayRing ring, long revision) {
		GatewayTopology before = this.topology;
		boolean sameMembers = ring.members().equals(before.ring().members());
		Map<String, Double> leftAtEpochSeconds = new TreeMap<>(before.leftAtEpochSeconds());
		before.ring()
			.members()
			.keySet()
			.forEach((node) -> leftAtEpochSeconds.put(node, System.currentTimeMillis() / 1000.0));
		ring.away().forEach((node) -> leftAtEpochSeconds.putIfAbsent(node, System.currentTimeMillis() / 1000.0));
		leftAtEpochSeconds.keySet().removeIf((node) -> !ring.inactive().contains(node) && !ring.away().contains(node));
		GatewayTopology next = new GatewayTopology(ring, sameMembers ? before.continuum() : continuum(ring), revision,
				System.nanoTime(), leftAtEpochSeconds, new CompletableFuture<>());
		if (!sameMembers) {
			this.history = Stream.concat(Stream.of(next), this.history.stream()).limit(MAX_HISTORY).toList();
		}
		this.topology = next;
		this.known.addAll(ring.all());
		before.replaced().complete(true);
	}

	private @Nullable Continuum continuum(GatewayRing ring) {
		Map<String, Integer> weights = new TreeMap<>(ring.members());
		if (weights.values().stream().allMatch((weight) -> weight == 0)) {
			weights.replaceAll((node, weight) -> 1);
		}
		return weights.isEmpty() ? null : this.algorithm.apply(weights);
	}

	/**
	 * Returns the preferred gateways of a group.
	 * @return host and port each, the current gateway first
	 */
	public List<String> nodesFor(GroupKey key, int count) {
		return this.topology.nodesFor(key, count);
	}

	/**
	 * Whether this proxy may have sent a group to one of certain gateways.
	 * @param sinceNanos the beginning of the period, by {@link System#nanoTime()}
	 */
	boolean hasPlacedSince(GroupKey key, Predicate<String> nodes, long sinceNanos) {
		for (GatewayTopology former : this.history) {
			String formerNode = former.nodeFor(key);
			if (formerNode != null && nodes.test(formerNode)) {
				return true;
			}
			if (formerNode == null || former.sinceNanos() - sinceNanos <= 0) {
				return false;
			}
		}
		return true;
	}

	/** Returns the gateways that only the notes from before a restart know. */
	Set<String> forgotten(Inventory inventory) {
		return inventory.notes()
			.stream()
			.flatMap(RingNote::nodes)
			.filter((node) -> !this.known.contains(node))
			.collect(Collectors.toSet());
	}

	/** Returns since when the members are unchanged, by {@link System#nanoTime()}. */
	long membersSinceNanos() {
		return this.history.get(0).sinceNanos();
	}

	public GatewayRing ring() {
		return this.topology.ring();
	}

	GatewayTopology topology() {
		return this.topology;
	}

}
