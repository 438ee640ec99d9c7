package dev.sm.internal.loadbalancer;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.DefaultResponse;
import org.springframework.cloud.client.loadbalancer.EmptyResponse;
import org.springframework.cloud.client.loadbalancer.Request;
import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.cloud.client.loadbalancer.RequestDataContext;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.client.loadbalancer.RetryableRequestContext;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;

/**
 * Load balancer that places the keys of requests on a continuum over a service's
 * instances. Requests without a key are distributed round-robin. A retry goes to the next
 * instance for the key, in another zone if possible. The instances come from Spring
 * Cloud's {@code ServiceInstanceListSupplier}, so its filters, such as hints, still
 * apply. Thread-safe.
 */
public final class KeyedLoadBalancer implements ReactorServiceInstanceLoadBalancer {

	private static final Logger logger = LoggerFactory.getLogger(KeyedLoadBalancer.class);

	/**
	 * How long a request waits for discovery if it can use the last instances instead.
	 */
	private static final Duration PATIENCE = Duration.ofMillis(200);

	private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);

	/**
	 * The attributes in which Spring Cloud Gateway, for WebFlux and for MVC, leaves the
	 * target of a request's last attempt. The gateways are optional, so their constants
	 * cannot be used.
	 */
	private static final String WEBFLUX_GATEWAY_RESPONSE = "org.springframework.cloud.gateway.support.ServerWebExchangeUtils.gatewayLoadBalancerResponse";

	private static final String MVC_GATEWAY_URL = "GatewayServerMvc.gatewayRequestUrl";

	private final KeyedService service;

	private final ObjectProvider<ServiceInstanceListSupplier> suppliers;

	private final LongSupplier clockNanos;

	private final LastInstances last;

	private final AtomicInteger turn = new AtomicInteger();

	/** The lookup that took too long. No request asks discovery until it has ended. */
	private volatile CompletableFuture<?> overdue = CompletableFuture.completedFuture(List.of());

	/**
	 * Creates a load balancer.
	 * @param health decides which instances are healthy
	 * @param clockNanos the monotonic time in nanoseconds
	 */
	public KeyedLoadBalancer(KeyedService service, ObjectProvider<ServiceInstanceListSupplier> suppliers,
			InstanceHealth health, LongSupplier clockNanos) {
		this.service = service;
		this.suppliers = suppliers;
		this.clockNanos = clockNanos;
		this.last = new LastInstances(service, health);
	}

	@Override
	@SuppressWarnings("rawtypes")
	public Mono<Response<ServiceInstance>> choose(Request request) {
		return instances(request).map((instances) -> response(instances, request));
	}

	@SuppressWarnings("rawtypes")
	private Mono<InstanceContinuum> instances(Request request) {
		return Mono.defer(() -> {
			ServiceInstanceListSupplier supplier = this.suppliers.getIfAvailable();
			if (supplier == null || !this.overdue.isDone()) {
				return Mono.just(this.last.kept(this.clockNanos.getAsLong()));
			}
			// a blocking discovery client runs on the thread that subscribes
			CompletableFuture<InstanceContinuum> lookup = Mono.defer(() -> supplier.get(request).next())
				.subscribeOn(Schedulers.boundedElastic())
				.timeout(LOOKUP_TIMEOUT)
				.onErrorResume(this::discoveryFailed)
				.defaultIfEmpty(List.of())
				.map((known) -> this.last.update(known, this.clockNanos.getAsLong()))
				.toFuture();
			Mono<InstanceContinuum> result = Mono.fromFuture(lookup, true);
			if (!this.last.isKept(this.clockNanos.getAsLong())) {
				return result;
			}
			return result.timeout(PATIENCE, Mono.fromSupplier(() -> {
				this.overdue = lookup;
				return this.last.kept(this.clockNanos.getAsLong());
			}));
		});
	}

	private Mono<List<ServiceInstance>> discoveryFailed(Throwable ex) {
		logger.debug("Discovery does not respond for service '{}'", this.service.name(), ex);
		return Mono.empty();
	}

	private Response<ServiceInstance> response(InstanceContinuum instances, Request<?> request) {
		if (instances.isEmpty()) {
			logger.warn("Service '{}' has had no instances for {} s", this.service.name(),
					this.service.keepInstances().toSeconds());
			return new EmptyResponse();
		}
		Object context = request.getContext();
		RequestData data = (context instanceof RequestDataContext known) ? known.getClientRequest() : null;
		String key = (data != null) ? this.service.key().of(new SentRequest(data)) : null;
		if (data == null || key == null) {
			List<ServiceInstance> all = instances.all();
			return new DefaultResponse(all.get(Math.floorMod(this.turn.getAndIncrement(), all.size())));
		}
		ServiceInstance previous = (context instanceof RetryableRequestContext retry)
				? retry.getPreviousServiceInstance() : triedByGateway(data.getAttributes(), instances);
		return new DefaultResponse(
				(previous != null) ? instances.after(key, previous) : instances.candidates(key, 1).get(0));
	}

	/**
	 * Returns the instance that a gateway's Retry filter has tried last. Without it, each
	 * retry would go to the instance of the key again.
	 */
	private static @Nullable ServiceInstance triedByGateway(@Nullable Map<String, Object> attributes,
			InstanceContinuum instances) {
		if (attributes == null) {
			return null;
		}
		if (attributes.get(MVC_GATEWAY_URL) instanceof URI url) {
			return instances.all()
				.stream()
				.filter((instance) -> instance.getPort() == url.getPort() && instance.getHost().equals(url.getHost()))
				.findFirst()
				.orElse(null);
		}
		return (attributes.get(WEBFLUX_GATEWAY_RESPONSE) instanceof Response<?> last)
				? (ServiceInstance) last.getServer() : null;
	}

}
