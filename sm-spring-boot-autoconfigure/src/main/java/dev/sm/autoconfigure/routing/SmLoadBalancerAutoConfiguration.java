package dev.sm.autoconfigure.routing;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.continuum.ContinuumAlgorithm;
import dev.sm.internal.loadbalancer.KeyedService;
import dev.sm.internal.loadbalancer.NextNodeInterceptor;
import dev.sm.internal.services.pushgateway.GroupCanonicalizer;
import dev.sm.routing.KeyCanonicalizer;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.cloud.client.loadbalancer.LoadBalancerInterceptor;
import org.springframework.cloud.client.loadbalancer.LoadBalancerRequestFactory;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClientSpecification;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.core.Ordered;

/**
 * Auto-configuration of Spring Cloud LoadBalancer for discovered services whose requests
 * are routed by key.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class,
		afterName = { "org.springframework.cloud.client.loadbalancer.LoadBalancerAutoConfiguration",
				"org.springframework.cloud.loadbalancer.config.BlockingLoadBalancerClientAutoConfiguration" })
@ConditionalOnClass({ KeyedService.class, LoadBalancerClientFactory.class })
@ConditionalOnBean(SmProperties.class)
public final class SmLoadBalancerAutoConfiguration {

	@Bean
	@Lazy(false)
	@ConditionalOnMissingBean
	KeyedServices smKeyedServices(SmProperties properties, ObjectProvider<KeyCanonicalizer> canonicalizers,
			ObjectProvider<ContinuumAlgorithm> algorithms) {
		return new KeyedServices(properties, canonicalizers.orderedStream().toList(),
				algorithms.orderedStream().toList());
	}

	@Bean
	@ConditionalOnMissingBean
	GroupCanonicalizer smPushgatewayGroups() {
		return new GroupCanonicalizer();
	}

	/**
	 * Applies to the context of every service; it changes nothing for services that are
	 * not configured.
	 */
	@Bean
	LoadBalancerClientSpecification smKeyedLoadBalancerSpecification() {
		return new LoadBalancerClientSpecification("default." + KeyedLoadBalancerConfiguration.class.getName(),
				new Class<?>[] { KeyedLoadBalancerConfiguration.class });
	}

	/**
	 * Not used together with Spring Retry, with which Spring Cloud LoadBalancer retries
	 * itself.
	 */
	@Bean
	@Primary
	@ConditionalOnBean({ LoadBalancerInterceptor.class, LoadBalancerClient.class })
	@ConditionalOnMissingBean
	NextNodeInterceptor smNextNodeInterceptor(KeyedServices services, LoadBalancerClient loadBalancer,
			LoadBalancerRequestFactory requests, LoadBalancerClientFactory settings, LoadBalancerInterceptor others) {
		return new NextNodeInterceptor(services.byName(), loadBalancer, requests, settings, others);
	}

}
