package dev.sm.internal.loadbalancer;

import java.util.Set;

import dev.sm.internal.loadbalancer.consul.ConsulServiceWatch;
import org.jspecify.annotations.Nullable;

import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.consul.discovery.ConsulServiceInstance;
import org.springframework.cloud.consul.model.http.health.Check;
import org.springframework.cloud.consul.model.http.health.HealthService;

/**
 * Health of an instance from Consul: it is healthy while all its checks pass. Unless
 * {@code spring.cloud.consul.discovery.query-passing} is set, Spring Cloud Consul also
 * returns unhealthy instances.
 */
public final class ConsulHealth implements InstanceHealth {

	private final @Nullable ConsulServiceWatch watch;

	public ConsulHealth(@Nullable ConsulServiceWatch watch) {
		this.watch = watch;
	}

	@Override
	public Set<String> inMaintenance(String service) {
		return (this.watch != null) ? this.watch.inMaintenance(service) : Set.of();
	}

	@Override
	public boolean isHealthy(ServiceInstance instance) {
		if (!(instance instanceof ConsulServiceInstance known)) {
			return true;
		}
		HealthService health = known.getHealthService();
		return health == null || health.getChecks() == null
				|| health.getChecks().stream().allMatch((check) -> check.getStatus() == Check.CheckStatus.PASSING);
	}

}
