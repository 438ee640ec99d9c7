package dev.sm.autoconfigure.routing;

import java.util.Map;
import java.util.Objects;

import dev.sm.autoconfigure.properties.LoadBalancerProperties;
import dev.sm.autoconfigure.properties.SettingsBinder;
import dev.sm.internal.loadbalancer.InstanceHealth;
import dev.sm.internal.loadbalancer.KeyedLoadBalancer;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.loadbalancer.core.ReactorLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Configuration of the load balancer for one service, in the child context of that
 * service.
 */
@Configuration(proxyBeanMethods = false)
@Conditional(KeyedLoadBalancerConfiguration.OnKeyedServiceCondition.class)
class KeyedLoadBalancerConfiguration {

	@Bean
	ReactorLoadBalancer<ServiceInstance> reactorServiceInstanceLoadBalancer(KeyedServices services,
			Environment environment, ObjectProvider<ServiceInstanceListSupplier> suppliers,
			ObjectProvider<InstanceHealth> health) {
		String name = environment.getRequiredProperty(LoadBalancerClientFactory.PROPERTY_NAME);
		return new KeyedLoadBalancer(Objects.requireNonNull(services.byName().get(name)), suppliers,
				health.getIfAvailable(() -> (instance) -> true), System::nanoTime);
	}

	/**
	 * Condition that the service of a load balancer's child context is configured below
	 * {@code sm}.
	 */
	static final class OnKeyedServiceCondition extends SpringBootCondition {

		@Override
		public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
			String name = context.getEnvironment().getProperty(LoadBalancerClientFactory.PROPERTY_NAME, "");
			Map<String, LoadBalancerProperties.Service> services = SettingsBinder.get(context.getEnvironment())
				.bind("sm.load-balancer.services", Bindable.mapOf(String.class, LoadBalancerProperties.Service.class))
				.orElse(Map.of());
			return new ConditionOutcome(services.containsKey(name),
					ConditionMessage.of("service '" + name + "' among " + services.keySet()));
		}

	}

}
