package dev.sm.autoconfigure.loadbalancer;

import dev.sm.autoconfigure.properties.ClientLibrary;
import dev.sm.autoconfigure.properties.SmProperties;

import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Configuration that fails the start if Spring Cloud LoadBalancer is missing for
 * configured services.
 */
@Configuration(proxyBeanMethods = false)
@ConditionalOnMissingClass("org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory")
public class MissingLoadBalancerConfiguration {

	@Bean
	InitializingBean loadBalancerCheck(SmProperties properties) {
		return () -> properties.routing().services().keySet().stream().findFirst().ifPresent((name) -> {
			throw ClientLibrary.LOAD_BALANCER.missing("sm.routing.services", name);
		});
	}

}
