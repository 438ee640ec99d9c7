package dev.sm.internal.loadbalancer;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;

import dev.sm.continuum.Continuum;
import dev.sm.continuum.ContinuumSpec;
import org.jspecify.annotations.Nullable;

import org.springframework.cloud.client.ServiceInstance;

/**
 * Instances of a service on a continuum. The name of an instance is its metadata {@code
 * node}, otherwise its host and port. So all clients agree, and an instance can keep its
 * keys when its address changes. Immutable.
 */
final class InstanceContinuum {

	static final String NODE = "node";

	static final String WEIGHT = "weight";

	static final String ZONE = "zone";

	private static final int DEFAULT_WEIGHT = 100;

	private final Map<String, ServiceInstance> byNode;

	private final Map<String, Integer> weights;

	private final @Nullable Continuum continuum;

	private InstanceContinuum(Map<String, ServiceInstance> byNode, Map<String, Integer> weights,
			@Nullable Continuum continuum) {
		this.byNode = byNode;
		this.weights = weights;
		this.continuum = continuum;
	}

	static InstanceContinuum of(List<ServiceInstance> list, KeyedService service, @Nullable InstanceContinuum before) {
		Map<String, ServiceInstance> byNode = new TreeMap<>();
		list.stream()
			.filter(preferred(list, service.zone()))
			.forEach((instance) -> byNode.put(node(instance), instance));
		Map<String, Integer> weights = new TreeMap<>();
		byNode.forEach((node, instance) -> weights.put(node, weight(instance)));
		if (weights.values().stream().allMatch((weight) -> weight == 0)) {
			weights.replaceAll((node, weight) -> DEFAULT_WEIGHT);
		}
		if (before != null && before.weights.equals(weights)) {
			return new InstanceContinuum(byNode, weights, before.continuum);
		}
		return new InstanceContinuum(byNode, weights, continuum(weights, service));
	}

	private static Predicate<ServiceInstance> preferred(List<ServiceInstance> list, String zone) {
		Predicate<ServiceInstance> inZone = (instance) -> zone(instance).equals(zone);
		return (!zone.isEmpty() && list.stream().anyMatch(inZone)) ? inZone : (instance) -> true;
	}

	private static @Nullable Continuum continuum(Map<String, Integer> weights, KeyedService service) {
		return weights.isEmpty() ? null
				: service.continuum().apply(new ContinuumSpec(service.algorithm(), weights, null, null));
	}

	static String node(ServiceInstance instance) {
		String node = metadata(instance, NODE);
		return node.isEmpty() ? instance.getHost() + ":" + instance.getPort() : node;
	}

	static String zone(ServiceInstance instance) {
		return metadata(instance, ZONE);
	}

	private static String metadata(ServiceInstance instance, String key) {
		Map<String, String> metadata = instance.getMetadata();
		String value = (metadata != null) ? metadata.get(key) : null;
		return (value != null) ? value : "";
	}

	/**
	 * Metadata comes from other instances, so an invalid weight counts as the default
	 * one.
	 */
	private static int weight(ServiceInstance instance) {
		try {
			int weight = Integer.parseInt(metadata(instance, WEIGHT).strip());
			return (weight < 0) ? DEFAULT_WEIGHT : Math.min(weight, ContinuumSpec.MAX_WEIGHT);
		}
		catch (NumberFormatException ex) {
			return DEFAULT_WEIGHT;
		}
	}

	boolean isEmpty() {
		return this.byNode.isEmpty();
	}

	/**
	 * Returns the instances for a key.
	 * @return the instances, in order of preference
	 */
	List<ServiceInstance> candidates(String key, int count) {
		if (this.continuum == null) {
			return List.of();
		}
		return this.continuum.nodesFor(key, Math.min(count, size()))
			.stream()
			.map(this.byNode::get)
			.filter(Objects::nonNull)
			.toList();
	}

	/**
	 * Returns the next instance for a failed request.
	 * @return the next one in another zone, otherwise the next one, otherwise the first
	 */
	ServiceInstance after(String key, ServiceInstance failed) {
		List<ServiceInstance> candidates = candidates(key, size());
		List<String> nodes = candidates.stream().map(InstanceContinuum::node).toList();
		int at = nodes.indexOf(node(failed));
		List<ServiceInstance> later = candidates.subList(at + 1, candidates.size());
		String zone = zone(failed);
		if (at == 0 && !zone.isEmpty()) {
			for (ServiceInstance candidate : later) {
				if (!zone(candidate).equals(zone)) {
					return candidate;
				}
			}
		}
		return later.isEmpty() ? candidates.get(0) : later.get(0);
	}

	List<ServiceInstance> all() {
		return List.copyOf(this.byNode.values());
	}

	private int size() {
		return this.byNode.size();
	}

}
