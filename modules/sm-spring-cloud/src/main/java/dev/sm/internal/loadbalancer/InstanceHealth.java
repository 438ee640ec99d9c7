package dev.sm.internal.loadbalancer;

import java.util.Set;

import org.springframework.cloud.client.ServiceInstance;

/**
 * Health check of an instance by its metadata, for discovery clients that also return
 * unhealthy instances. Thread-safe.
 */
@FunctionalInterface
public interface InstanceHealth {

	boolean isHealthy(ServiceInstance instance);

	/**
	 * Returns the instances that an operator has taken out of service.
	 * @return their addresses, as {@code host:port}
	 */
	default Set<String> inMaintenance(String service) {
		return Set.of();
	}

}
