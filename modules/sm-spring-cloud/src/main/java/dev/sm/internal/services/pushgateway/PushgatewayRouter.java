package dev.sm.internal.services.pushgateway;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

import dev.sm.continuum.Continuum;
import org.jspecify.annotations.Nullable;

/**
 * Selects the gateway of a group by consistent hashing, on the ring that
 * {@link RingStore} has last read. Thread-safe; reads never block.
 */
public final class PushgatewayRouter {

	private final Function<Map<String, Integer>, Continuum> algorithm;

	private volatile Topology topology = new Topology(GatewayRing.EMPTY, null, 0);

	/**
	 * Creates a router without gateways.
	 * @param algorithm creates a continuum from gateways and their weights, of which at
	 * least one is above 0
	 */
	public PushgatewayRouter(Function<Map<String, Integer>, Continuum> algorithm) {
		this.algorithm = algorithm;
	}

	void use(GatewayRing ring, long revision) {
		Topology before = this.topology;
		Continuum continuum = ring.members().equals(before.ring.members()) ? before.continuum : continuum(ring);
		this.topology = new Topology(ring, continuum, revision);
	}

	private @Nullable Continuum continuum(GatewayRing ring) {
		Map<String, Integer> weights = new TreeMap<>(ring.members());
		if (weights.values().stream().allMatch((weight) -> weight == 0)) {
			weights.replaceAll((node, weight) -> 1);
		}
		return weights.isEmpty() ? null : this.algorithm.apply(weights);
	}

	/**
	 * Returns the gateway of a group.
	 * @return host and port; empty while no gateway is known
	 */
	public Optional<String> nodeFor(GroupKey key) {
		Continuum continuum = this.topology.continuum;
		return (continuum != null) ? Optional.of(continuum.nodeFor(key.canonical())) : Optional.empty();
	}

	/**
	 * Returns the preferred gateways of a group.
	 * @return host and port each, the current gateway first
	 */
	public List<String> nodesFor(GroupKey key, int count) {
		Topology present = this.topology;
		return (present.continuum != null)
				? present.continuum.nodesFor(key.canonical(), Math.min(count, present.ring.members().size()))
				: List.of();
	}

	public GatewayRing ring() {
		return this.topology.ring;
	}

	long revision() {
		return this.topology.revision;
	}

	/** A ring with its continuum and its revision in the store, replaced as a whole. */
	private record Topology(GatewayRing ring, @Nullable Continuum continuum, long revision) {

	}

}
