package dev.sm.autoconfigure.services;

import java.net.http.HttpClient;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Executor;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.properties.ConditionalOnSwitch;
import dev.sm.autoconfigure.properties.PushgatewayProperties;
import dev.sm.autoconfigure.properties.SmProperties;
import dev.sm.continuum.ContinuumAlgorithm;
import dev.sm.continuum.ContinuumAlgorithms;
import dev.sm.continuum.ContinuumSpec;
import dev.sm.coordination.CoordinationStore;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.loadbalancer.InstanceHealth;
import dev.sm.internal.operations.diagnostics.PropertyChecks;
import dev.sm.internal.services.http.RawBodyFilter;
import dev.sm.internal.services.pushgateway.GroupLocks;
import dev.sm.internal.services.pushgateway.GroupMover;
import dev.sm.internal.services.pushgateway.HttpGateways;
import dev.sm.internal.services.pushgateway.KnownGateways;
import dev.sm.internal.services.pushgateway.PushgatewayHandler;
import dev.sm.internal.services.pushgateway.PushgatewayRingManager;
import dev.sm.internal.services.pushgateway.PushgatewayRouter;
import dev.sm.internal.services.pushgateway.PushgatewayShard;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.gateway.server.mvc.config.GatewayMvcProperties;
import org.springframework.cloud.gateway.server.mvc.handler.RestClientProxyExchange;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.RestClient;
import org.springframework.web.servlet.function.RequestPredicates;
import org.springframework.web.servlet.function.RouterFunction;
import org.springframework.web.servlet.function.RouterFunctions;
import org.springframework.web.servlet.function.ServerResponse;

/**
 * Auto-configuration of the proxy for Prometheus Pushgateways, based on Spring Cloud
 * Gateway Server WebMVC.
 */
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE)
@AutoConfiguration(after = SmAutoConfiguration.class,
		afterName = { "org.springframework.cloud.gateway.server.mvc.GatewayServerMvcAutoConfiguration",
				"org.springframework.cloud.client.CommonsClientAutoConfiguration",
				"org.springframework.cloud.client.discovery.composite.CompositeDiscoveryClientAutoConfiguration" })
@ConditionalOnSwitch("sm.pushgateway.enabled")
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnClass({ PushgatewayRouter.class, RestClientProxyExchange.class, DiscoveryClient.class })
@ConditionalOnBean(SmProperties.class)
public final class SmPushgatewayAutoConfiguration {

	private static final Duration MAX_PROBE_TIMEOUT = Duration.ofSeconds(2);

	/** A busy gateway with 400,000 series can take a minute to list them. */
	private static final Duration MIN_LIST_TIMEOUT = Duration.ofMinutes(5);

	/**
	 * The threads that forward bodies: one for each request in progress; idle threads
	 * end.
	 */
	private static final Executor BODIES = Threads.cachedPool("sm-pushgateway-body");

	@Bean
	@ConditionalOnMissingBean
	PushgatewayRouter smPushgatewayRouter(SmProperties properties, ObjectProvider<ContinuumAlgorithm> algorithms) {
		ContinuumAlgorithms known = new ContinuumAlgorithms(algorithms.orderedStream().toList());
		String name = properties.pushgateway().continuum();
		PropertyChecks.require(known.names().contains(name), "sm.pushgateway.continuum", name,
				"one of " + known.names());
		return new PushgatewayRouter((weights) -> known.create(new ContinuumSpec(name, weights, null, null)));
	}

	@Bean
	HttpGateways smPushgatewayClient(SmProperties properties) {
		Duration timeout = properties.pushgateway().timeout();
		return new HttpGateways(client(Collections.min(List.of(timeout, MAX_PROBE_TIMEOUT))), client(timeout),
				client(Collections.max(List.of(timeout, MIN_LIST_TIMEOUT))));
	}

	@Bean
	GroupLocks smPushgatewayLocks(CoordinationStore store, PushgatewayRouter router, SmProperties properties) {
		PushgatewayProperties settings = properties.pushgateway();
		return new GroupLocks(store, properties.coordination().prefix(), settings.service(), router,
				settings.timeout());
	}

	@Bean(destroyMethod = "close")
	@ConditionalOnMissingBean
	PushgatewayRingManager smPushgatewayRingManager(CoordinationStore store, PushgatewayRouter router,
			HttpGateways client, GroupLocks locks, SmProperties properties, ObjectProvider<DiscoveryClient> discovery,
			ObjectProvider<InstanceHealth> health) {
		PushgatewayProperties settings = properties.pushgateway();
		InstanceHealth maintenance = health.getIfAvailable(() -> (instance) -> true);
		KnownGateways gateways = new KnownGateways(settings.service(), settings.gateways(),
				discovery.orderedStream().toList(), () -> maintenance.inMaintenance(settings.service()));
		return new PushgatewayRingManager(store, properties.coordination().prefix(), settings.service(), router,
				gateways, client, locks, store instanceof LocalCoordinationStore, settings.stabilizationWindow());
	}

	@Bean
	@ConditionalOnMissingBean
	PushgatewayShard smPushgatewayShard(PushgatewayRingManager ring, SmProperties properties) {
		return new PushgatewayShard(ring, properties.pushgateway().probeInterval());
	}

	@Bean
	FilterRegistrationBean<RawBodyFilter> smPushgatewayRawBodies(Environment environment) {
		String servletPath = environment.getProperty("spring.mvc.servlet.path", "");
		FilterRegistrationBean<RawBodyFilter> filter = new FilterRegistrationBean<>(
				new RawBodyFilter(servletPath + "/metrics/**"));
		filter.setOrder(Ordered.HIGHEST_PRECEDENCE);
		return filter;
	}

	/** Before the routes of Spring Cloud Gateway and of controllers. */
	@Bean
	@Order(Ordered.HIGHEST_PRECEDENCE)
	RouterFunction<ServerResponse> smPushgatewayRoutes(PushgatewayRouter router, PushgatewayRingManager manager,
			HttpGateways client, GroupLocks locks, SmProperties properties, GatewayMvcProperties gateway) {
		PushgatewayProperties settings = properties.pushgateway();
		boolean triesNext = settings.onFailure() == PushgatewayProperties.OnFailure.NEXT;
		PushgatewayHandler handler = new PushgatewayHandler(router, manager, client,
				new GroupMover(router, client, locks, settings.stabilizationWindow(), settings.timeout(), triesNext),
				new RestClientProxyExchange(client(settings.timeout()), gateway),
				settings.mode() == PushgatewayProperties.Mode.REDIRECT, triesNext);
		return RouterFunctions.route(RequestPredicates.path("/metrics/**")
			.and((request) -> List.of("PUT", "POST", "DELETE").contains(request.method().name())), handler);
	}

	private static RestClient client(Duration timeout) {
		HttpClient http = HttpClient.newBuilder()
			.version(HttpClient.Version.HTTP_1_1)
			.connectTimeout(Collections.min(List.of(timeout, MAX_PROBE_TIMEOUT)))
			.followRedirects(HttpClient.Redirect.NEVER)
			.proxy(HttpClient.Builder.NO_PROXY)
			// its own code does not block
			.executor(Runnable::run)
			.build();
		JdkClientHttpRequestFactory factory = new JdkClientHttpRequestFactory(http, BODIES);
		factory.setReadTimeout(timeout);
		return RestClient.builder().requestFactory(factory).build();
	}

}
