package dev.sm.internal.routing.loadbalancer;

import org.springframework.cloud.client.ServiceInstance;

/**
 * Health check of an instance by its metadata, for discovery clients that also return
 * unhealthy instances. Thread-safe.
 */
@FunctionalInterface
public interface InstanceHealth {

	boolean isHealthy(ServiceInstance instance);

}
