package dev.sm.internal.services.pushgateway;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

import dev.sm.continuum.ContinuumSpec;

import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.discovery.DiscoveryClient;

/**
 * Supplier of all gateways from the configuration and service discovery, with their
 * weights.
 */
public final class KnownGateways implements Supplier<Map<String, Integer>> {

	private static final int DEFAULT_WEIGHT = 100;

	private final String service;

	private final List<String> configured;

	private final List<DiscoveryClient> discovery;

	public KnownGateways(String service, List<String> configured, List<DiscoveryClient> discovery) {
		this.service = service;
		this.configured = configured;
		this.discovery = discovery;
	}

	@Override
	public Map<String, Integer> get() {
		Map<String, Integer> known = new TreeMap<>();
		this.configured.forEach((gateway) -> known.put(gateway, DEFAULT_WEIGHT));
		for (DiscoveryClient client : this.discovery) {
			for (ServiceInstance instance : client.getInstances(this.service)) {
				known.put(instance.getHost() + ":" + instance.getPort(), weight(instance));
			}
		}
		return known;
	}

	private static int weight(ServiceInstance instance) {
		Map<String, String> metadata = instance.getMetadata();
		String text = (metadata != null) ? metadata.getOrDefault("weight", "") : "";
		try {
			int weight = Integer.parseInt(text.strip());
			return (weight < 0) ? DEFAULT_WEIGHT : Math.min(weight, ContinuumSpec.MAX_WEIGHT);
		}
		catch (NumberFormatException ex) {
			return DEFAULT_WEIGHT;
		}
	}

}
