package dev.sm.autoconfigure.routing;

import java.net.http.HttpClient;
import java.util.Objects;
import java.util.TreeSet;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.ConditionalOnSwitch;
import dev.sm.autoconfigure.properties.PushgatewayProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.internal.coordination.consul.ConsulToken;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.loadbalancer.ConsulHealth;
import dev.sm.internal.loadbalancer.InstanceHealth;
import dev.sm.internal.loadbalancer.consul.AgentServices;
import dev.sm.internal.loadbalancer.consul.ConsulMetadata;
import dev.sm.internal.loadbalancer.consul.ConsulServiceWatch;
import dev.sm.internal.loadbalancer.consul.RegistrationCheck;
import dev.sm.internal.ownership.OwnershipSettings;
import dev.sm.internal.services.pushgateway.GatewayRegistration;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.http.client.ClientHttpRequestFactoryBuilder;
import org.springframework.boot.http.client.HttpClientSettings;
import org.springframework.cloud.consul.ConsulAutoConfiguration;
import org.springframework.cloud.consul.ConsulAutoConfiguration.ConsulClientSettings;
import org.springframework.cloud.consul.serviceregistry.ConsulRegistration;
import org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.http.HttpStatusCode;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.support.RestClientAdapter;

/**
 * Auto-configuration of service discovery with Consul. It adds this instance's
 * participant id, zone, weight and address to its registration, watches the services that
 * are routed to by key, and registers Pushgateways.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class,
		afterName = { "org.springframework.cloud.consul.ConsulAutoConfiguration",
				"org.springframework.cloud.loadbalancer.config.LoadBalancerCacheAutoConfiguration" })
@ConditionalOnClass({ InstanceHealth.class, ConsulRegistration.class, LoadBalancerCacheManager.class })
@ConditionalOnBean(OwnershipSettings.class)
public final class SmConsulAutoConfiguration {

	/** With the local store, no other instance looks for the shards of this one. */
	@Bean
	@ConditionalOnMissingBean({ ConsulMetadata.class, LocalCoordinationStore.class })
	ConsulMetadata smConsulMetadata(OwnershipSettings settings, SmProperties properties, Environment environment) {
		return new ConsulMetadata(settings, properties.participant().address(), environment);
	}

	@Bean
	@ConditionalOnMissingBean(InstanceHealth.class)
	ConsulHealth smConsulHealth(ObjectProvider<ConsulServiceWatch> watch) {
		return new ConsulHealth(watch.getIfAvailable());
	}

	/**
	 * The watch looks up the cache manager in the context, because that bean cannot be
	 * injected.
	 */
	@Bean
	@ConditionalOnBean(ConsulClientSettings.class)
	@ConditionalOnMissingBean
	ConsulServiceWatch smConsulServiceWatch(ConsulClientSettings consul, SmProperties properties,
			Environment environment, ApplicationContext context) {
		TreeSet<String> services = new TreeSet<>(properties.loadBalancer().services().keySet());
		if (properties.pushgateway().enabled()) {
			services.add(properties.pushgateway().service());
		}
		return new ConsulServiceWatch(ConsulAutoConfiguration.createNewConsulClient(connection(consul)),
				ConsulToken.forDiscovery(environment)::get, services,
				context.getBeanProvider(LoadBalancerCacheManager.class).getIfAvailable(), context);
	}

	@Bean
	@ConditionalOnBean({ ConsulClientSettings.class, ConsulMetadata.class })
	@ConditionalOnMissingBean
	RegistrationCheck smConsulRegistrationCheck(ConsulClientSettings consul, Environment environment,
			ObjectProvider<ConsulRegistration> registration) {
		return new RegistrationCheck(agent(consul, environment), registration);
	}

	@Bean
	@ConditionalOnBean(ConsulClientSettings.class)
	@ConditionalOnSwitch(value = "sm.pushgateway.enabled", onByDefault = "sm.pushgateway.register")
	@ConditionalOnMissingBean
	@Lazy(false)
	GatewayRegistration smGatewayRegistration(ConsulClientSettings consul, SmProperties properties,
			Environment environment) {
		PushgatewayProperties pushgateway = properties.pushgateway();
		return new GatewayRegistration(agent(consul, environment), pushgateway.service(), pushgateway.gateways(),
				pushgateway.checkInterval());
	}

	private static AgentServices agent(ConsulClientSettings consul, Environment environment) {
		return new AgentServices(connection(consul), ConsulToken.forDiscovery(environment)::get);
	}

	/**
	 * The client of Spring Cloud Consul has no timeout, and may have a pool of five
	 * connections, which watches would use up.
	 */
	private static RestClientAdapter connection(ConsulClientSettings consul) {
		HttpClientSettings settings = Objects
			.requireNonNullElse(consul.httpClientSettings(), HttpClientSettings.defaults())
			.withTimeouts(ConsulServiceWatch.READ_TIMEOUT, ConsulServiceWatch.READ_TIMEOUT);
		return RestClientAdapter.create(RestClient.builder()
			.baseUrl(consul.baseUrl())
			.requestFactory(ClientHttpRequestFactoryBuilder.jdk()
				// after a timeout, HTTP/2 would keep a connection that was lost silently
				.withHttpClientCustomizer((client) -> client.version(HttpClient.Version.HTTP_1_1))
				.build(settings))
			// the callers read the status
			.defaultStatusHandler(HttpStatusCode::isError, (request, response) -> {
			})
			.build());
	}

}
