package dev.sm.internal.loadbalancer;

import java.time.Duration;
import java.util.List;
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
import org.springframework.cloud.client.loadbalancer.RequestDataContext;
import org.springframework.cloud.client.loadbalancer.Response;
import org.springframework.cloud.client.loadbalancer.RetryableRequestContext;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;

/**
 * Load balancer that places the keys of requests on a continuum over a service's
 * instances. Requests without a key are distributed round-robin. A retry goes to the next
 * instance for the key, in another zone if possible. Thread-safe.
 */
public final class KeyedLoadBalancer implements ReactorServiceInstanceLoadBalancer {

	private static final Logger logger = LoggerFactory.getLogger(KeyedLoadBalancer.class);

	/**
	 * How long a request waits for discovery if it can use the last instances instead.
	 */
	private static final Duration PATIENCE = Duration.ofMillis(200);

	private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(10);

	private final KeyedService service;

	private final ObjectProvider<ServiceInstanceListSupplier> suppliers;

	private final InFlightRequests inFlight;

	private final LongSupplier clock;

	private final LastInstances last;

	private final AtomicInteger turn = new AtomicInteger();

	/** The lookup that took too long. No request asks discovery until it has ended. */
	private volatile CompletableFuture<?> overdue = CompletableFuture.completedFuture(List.of());

	/**
	 * Creates a load balancer.
	 * @param health decides which instances are healthy
	 * @param inFlight counts the requests in flight, to limit the load
	 * @param clock the monotonic time in nanoseconds
	 */
	public KeyedLoadBalancer(KeyedService service, ObjectProvider<ServiceInstanceListSupplier> suppliers,
			InstanceHealth health, InFlightRequests inFlight, LongSupplier clock) {
		this.service = service;
		this.suppliers = suppliers;
		this.inFlight = inFlight;
		this.clock = clock;
		this.last = new LastInstances(service, health);
	}

	@Override
	@SuppressWarnings("rawtypes")
	public Mono<Response<ServiceInstance>> choose(Request request) {
		return instances(request).map((instances) -> response(instances, request));
	}

	@SuppressWarnings("rawtypes")
	private Mono<Instances> instances(Request request) {
		return Mono.defer(() -> {
			ServiceInstanceListSupplier supplier = this.suppliers.getIfAvailable();
			if (supplier == null || !this.overdue.isDone()) {
				return Mono.just(this.last.kept(this.clock.getAsLong()));
			}
			// a blocking discovery client runs on the thread that subscribes
			CompletableFuture<Instances> lookup = Mono.defer(() -> supplier.get(request).next())
				.subscribeOn(Schedulers.boundedElastic())
				.timeout(LOOKUP_TIMEOUT)
				.onErrorResume(this::discoveryFailed)
				.defaultIfEmpty(List.of())
				.map((known) -> this.last.update(known, this.clock.getAsLong()))
				.toFuture();
			Mono<Instances> result = Mono.fromFuture(lookup, true);
			if (!this.last.isKept(this.clock.getAsLong())) {
				return result;
			}
			return result.timeout(PATIENCE, Mono.fromSupplier(() -> {
				this.overdue = lookup;
				return this.last.kept(this.clock.getAsLong());
			}));
		});
	}

	private Mono<List<ServiceInstance>> discoveryFailed(Throwable ex) {
		logger.debug("Discovery does not respond for service '{}'", this.service.name(), ex);
		return Mono.empty();
	}

	private Response<ServiceInstance> response(Instances instances, Request<?> request) {
		if (instances.isEmpty()) {
			logger.warn("Service '{}' has had no instances for {} s", this.service.name(),
					this.service.keepInstances().toSeconds());
			return new EmptyResponse();
		}
		Object context = request.getContext();
		String key = (context instanceof RequestDataContext data && data.getClientRequest() != null)
				? this.service.key().of(new SentRequest(data.getClientRequest())) : null;
		if (key == null) {
			List<ServiceInstance> all = instances.all();
			return new DefaultResponse(all.get(Math.floorMod(this.turn.getAndIncrement(), all.size())));
		}
		ServiceInstance previous = (context instanceof RetryableRequestContext retry)
				? retry.getPreviousServiceInstance() : null;
		return new DefaultResponse(choose(instances, key, previous));
	}

	private ServiceInstance choose(Instances instances, String key, @Nullable ServiceInstance previous) {
		if (previous != null) {
			return instances.after(key, previous);
		}
		Double maxLoad = this.service.maxLoad();
		if (maxLoad == null) {
			return instances.candidates(key, 1).get(0);
		}
		return instances.below(key, maxLoad, this.inFlight);
	}

}
