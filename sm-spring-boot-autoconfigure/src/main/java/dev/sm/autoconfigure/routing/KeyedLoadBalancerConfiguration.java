package dev.sm.autoconfigure.routing;

import dev.sm.internal.routing.loadbalancer.InFlightRequests;
import dev.sm.internal.routing.loadbalancer.InstanceHealth;
import dev.sm.internal.routing.loadbalancer.KeyedLoadBalancer;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.loadbalancer.core.ReactorLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;

/**
 * Configuration of the load balancer for one service, in the child context of that
 * service.
 */
@Configuration(proxyBeanMethods = false)
@Conditional(OnKeyedServiceCondition.class)
class KeyedLoadBalancerConfiguration {

	@Bean
	InFlightRequests inFlight() {
		return new InFlightRequests();
	}

	@Bean
	ReactorLoadBalancer<ServiceInstance> reactorServiceInstanceLoadBalancer(KeyedServices services,
			Environment environment, ObjectProvider<ServiceInstanceListSupplier> suppliers,
			ObjectProvider<InstanceHealth> health, InFlightRequests inFlight) {
		String name = environment.getRequiredProperty(LoadBalancerClientFactory.PROPERTY_NAME);
		return new KeyedLoadBalancer(services.get(name), suppliers, health.getIfAvailable(() -> (instance) -> true),
				inFlight, System::nanoTime);
	}

}
