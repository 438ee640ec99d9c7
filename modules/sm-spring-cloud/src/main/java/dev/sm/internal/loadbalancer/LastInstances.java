package dev.sm.internal.loadbalancer;

import java.util.List;
import java.util.Set;

import org.jspecify.annotations.Nullable;

import org.springframework.cloud.client.ServiceInstance;

/**
 * Cache of a service's healthy instances. If discovery returns none, the last ones are
 * used for some time. Thread-safe.
 */
final class LastInstances {

	private final KeyedService service;

	private final InstanceHealth health;

	private volatile @Nullable Known known;

	LastInstances(KeyedService service, InstanceHealth health) {
		this.service = service;
		this.health = health;
	}

	/**
	 * Updates the cache with a result of discovery.
	 * @param list the instances; empty if discovery returned none
	 * @param nowNanos the monotonic time in nanoseconds
	 */
	@SuppressWarnings("ReferenceEquality")
	InstanceContinuum update(List<ServiceInstance> list, long nowNanos) {
		Known before = this.known;
		// a caching supplier returns the same list until discovery runs again
		if (before != null && before.discovered == list) {
			this.known = new Known(list, before.list, before.instances, nowNanos);
			return before.instances;
		}
		// equal instances may differ in their health
		List<ServiceInstance> healthy = list.stream().filter(this.health::isHealthy).toList();
		if (healthy.isEmpty()) {
			return kept(nowNanos);
		}
		InstanceContinuum instances;
		if (before != null && before.list.equals(healthy)) {
			instances = before.instances;
		}
		else {
			instances = InstanceContinuum.of(healthy, this.service, (before != null) ? before.instances : null);
		}
		this.known = new Known(list, healthy, instances, nowNanos);
		return instances;
	}

	/**
	 * Returns the last instances, if they may still be used, except those in maintenance.
	 */
	InstanceContinuum kept(long nowNanos) {
		Known before = this.known;
		if (before == null || !isKept(nowNanos)) {
			return InstanceContinuum.of(List.of(), this.service, null);
		}
		Set<String> withdrawn = this.health.inMaintenance(this.service.name());
		List<ServiceInstance> left = before.list.stream()
			.filter((instance) -> !withdrawn.contains(instance.getHost() + ":" + instance.getPort()))
			.toList();
		return (left.size() == before.list.size()) ? before.instances
				: InstanceContinuum.of(left, this.service, before.instances);
	}

	boolean isKept(long nowNanos) {
		Known before = this.known;
		return before != null && nowNanos - before.discoveredAtNanos - this.service.keepInstances().toNanos() < 0;
	}

	/** Last result of discovery, with the instances in use. */
	private record Known(List<ServiceInstance> discovered, List<ServiceInstance> list, InstanceContinuum instances,
			long discoveredAtNanos) {

	}

}
