package dev.sm.internal.services.pushgateway;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

import dev.sm.continuum.ContinuumSpec;
import dev.sm.internal.concurrent.Threads;
import org.jspecify.annotations.Nullable;

import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/**
 * Lists the gateways that could receive pushes, with their weights: those that are
 * configured or discovered, except for those in maintenance.
 * {@link PushgatewayRingManager} asks for them before each round of health probes. Not
 * thread-safe.
 */
public final class KnownGateways implements Supplier<Map<String, Integer>> {

	private static final int DEFAULT_WEIGHT = 100;

	/** How long one call of {@link #get()} waits for service discovery. */
	private static final Duration DISCOVERY_TIMEOUT = Duration.ofMillis(500);

	/** After this many timeouts, a lookup is cancelled, and the next call starts anew. */
	private static final int MAX_TIMEOUTS_PER_LOOKUP = 30;

	private final String service;

	private final List<String> configured;

	private final List<DiscoveryClient> discovery;

	private final Supplier<Set<String>> inMaintenance;

	/** A lookup that has timed out, and that the next call goes on waiting for. */
	private @Nullable FutureTask<Map<String, Integer>> pendingLookup;

	private int timeouts;

	private Set<String> expected = Set.of();

	private @Nullable Map<String, Integer> lastDiscovered;

	/**
	 * Creates a supplier, for use by one thread.
	 * @param inMaintenance returns the gateways that an operator has taken out of service
	 */
	public KnownGateways(String service, List<String> configured, List<DiscoveryClient> discovery,
			Supplier<Set<String>> inMaintenance) {
		this.service = service;
		this.configured = configured;
		this.discovery = discovery;
		this.inMaintenance = inMaintenance;
	}

	@Override
	public Map<String, Integer> get() {
		Map<String, Integer> known = new TreeMap<>();
		this.configured.forEach((gateway) -> known.put(gateway, DEFAULT_WEIGHT));
		known.putAll(discoverOrUseLast());
		this.expected = Set.copyOf(known.keySet());
		Set<String> withdrawn = this.inMaintenance.get();
		// Maintenance is ignored if it covers all gateways. With an empty list, a
		// gateway that has failed could not join again.
		if (!withdrawn.containsAll(known.keySet())) {
			known.keySet().removeAll(withdrawn);
		}
		return known;
	}

	/**
	 * Whether the last {@link #get()} knew a gateway, even one in maintenance.
	 */
	boolean isExpected(String node) {
		return this.expected.contains(node);
	}

	/**
	 * Asks service discovery, and falls back to its last result if it fails or is slow.
	 * The lookup runs on another thread, so that a registry that hangs cannot stop the
	 * health probes and the failover.
	 * @throws IllegalStateException if discovery has never returned a result
	 */
	private Map<String, Integer> discoverOrUseLast() {
		FutureTask<Map<String, Integer>> lookup = this.pendingLookup;
		if (lookup == null) {
			lookup = new FutureTask<>(this::discover);
			this.timeouts = 0;
			Threads.create("sm-pushgateway-discovery", lookup).start();
		}
		this.pendingLookup = null;
		try {
			this.lastDiscovered = lookup.get(DISCOVERY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
		}
		catch (InterruptedException | ExecutionException | TimeoutException ex) {
			if (ex instanceof InterruptedException) {
				Thread.currentThread().interrupt();
			}
			boolean timedOut = ex instanceof TimeoutException;
			if (timedOut) {
				this.timeouts++;
			}
			if (timedOut && this.timeouts < MAX_TIMEOUTS_PER_LOOKUP) {
				this.pendingLookup = lookup;
			}
			else {
				lookup.cancel(true);
			}
			if (this.lastDiscovered == null) {
				throw new IllegalStateException("service discovery has not responded: " + ex, ex);
			}
		}
		return this.lastDiscovered;
	}

	/**
	 * Returns the gateways that the discovery clients know. Those that a proxy's
	 * {@link GatewayRegistration} has registered are used only if no other is configured
	 * or discovered. They just repeat that proxy's configuration, and may be outdated,
	 * because they can be removed only through its own Consul agent.
	 */
	private Map<String, Integer> discover() {
		Map<String, Integer> found = new TreeMap<>();
		Map<String, Integer> registeredByProxies = new TreeMap<>();
		for (DiscoveryClient client : this.discovery) {
			for (ServiceInstance instance : client.getInstances(this.service)) {
				Map<String, String> metadata = Objects.requireNonNullElse(instance.getMetadata(), Map.of());
				Map<String, Integer> gateways = metadata.containsKey(GatewayRegistration.META_KEY) ? registeredByProxies
						: found;
				gateways.put(instance.getHost() + ":" + instance.getPort(),
						parseWeight(metadata.getOrDefault("weight", "")));
			}
		}
		return (found.isEmpty() && this.configured.isEmpty()) ? registeredByProxies : found;
	}

	private static int parseWeight(String text) {
		try {
			int weight = Integer.parseInt(text.strip());
			return (weight < 0) ? DEFAULT_WEIGHT : Math.min(weight, ContinuumSpec.MAX_WEIGHT);
		}
		catch (NumberFormatException ex) {
			return DEFAULT_WEIGHT;
		}
	}

}
