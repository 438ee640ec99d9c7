package dev.sm.internal.routing.loadbalancer;

import org.springframework.cloud.client.ServiceInstance;

/**
 * Health check of an instance by its metadata, for discovery clients that also return
 * unhealthy instances. Thread-safe.
 */
@FunctionalInterface
public interface InstanceHealth {

	/**
	 * Returns whether an instance can receive requests.
	 * @param instance an instance that discovery has returned
	 * @return {@code false} if discovery reports it as unhealthy
	 */
	boolean isWell(ServiceInstance instance);

}
