package dev.sm.internal.loadbalancer.consul;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.ownership.lifecycle.UnpausedLifecycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.cloud.consul.ConsulClient;
import org.springframework.cloud.consul.ConsulClient.QueryParams;
import org.springframework.cloud.consul.discovery.ConsulServiceInstance;
import org.springframework.cloud.consul.model.http.health.HealthService;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.http.ResponseEntity;
import org.springframework.web.client.UnknownContentTypeException;

/**
 * Watch for the instances of services in Consul, by blocking queries. After a change, it
 * clears the cache of Spring Cloud LoadBalancer and publishes Spring Cloud's discovery
 * event. It uses one thread for each service.
 */
public final class ConsulServiceWatch extends UnpausedLifecycle {

	private static final Logger logger = LoggerFactory.getLogger(ConsulServiceWatch.class);

	/** The name of the instance cache in Spring Cloud LoadBalancer. */
	private static final String CACHE = "CachingServiceInstanceListSupplierCache";

	private static final Duration WAIT = Duration.ofSeconds(20);

	/**
	 * The read timeout that the client needs, to notice a connection that was lost
	 * silently. Consul adds up to a sixteenth to the wait.
	 */
	public static final Duration READ_TIMEOUT = WAIT.plusSeconds(5);

	/**
	 * The shorter wait after a change: a concurrent lookup may have put the old instances
	 * into the cache after it was cleared.
	 */
	private static final Duration WAIT_AFTER_CHANGE = Duration.ofSeconds(1);

	private static final Duration RETRY_DELAY = Duration.ofMillis(500);

	private final ConsulClient consul;

	private final Supplier<@Nullable String> token;

	private final Collection<String> services;

	private final @Nullable CacheManager caches;

	private final ApplicationEventPublisher events;

	private final Map<String, Long> changes = new ConcurrentHashMap<>();

	private final Map<String, Set<String>> maintenance = new ConcurrentHashMap<>();

	private volatile @Nullable ExecutorService threads;

	public ConsulServiceWatch(ConsulClient consul, Supplier<@Nullable String> token, Collection<String> services,
			@Nullable CacheManager caches, ApplicationEventPublisher events) {
		this.consul = consul;
		this.token = token;
		this.services = services;
		this.caches = caches;
		this.events = events;
	}

	@Override
	public void start() {
		super.start();
		ExecutorService started = Threads.cachedPool("sm-consul-services");
		this.threads = started;
		this.services.forEach((service) -> started.execute(() -> watch(service)));
	}

	private void watch(String service) {
		long index = 0;
		Duration wait = WAIT;
		boolean warned = false;
		while (isRunning()) {
			try {
				long currentIndex = await(service, index, wait);
				wait = (currentIndex != index) ? WAIT_AFTER_CHANGE : WAIT;
				// also if it goes back: later changes were not read yet
				index = currentIndex;
				warned = false;
			}
			catch (RuntimeException ex) {
				if (!warned && isRunning()) {
					logger.warn("Cannot watch service '{}' in Consul. Retrying: {}", service, reason(ex));
				}
				warned = true;
				index = 0;
				rest();
			}
		}
	}

	/** Spring Cloud Consul tries to read a refusal as a list of instances. */
	private static @Nullable String reason(RuntimeException ex) {
		return (ex instanceof UnknownContentTypeException refusal)
				? refusal.getStatusCode().value() + " " + refusal.getResponseBodyAsString() : ex.getMessage();
	}

	private long await(String service, long previousIndex, Duration wait) {
		QueryParams query = (previousIndex > 0) ? new QueryParams(wait.toSeconds(), previousIndex)
				: QueryParams.DEFAULT;
		ResponseEntity<List<HealthService>> response = this.consul.getHealthServices(service, false, this.token.get(),
				List.of(), query);
		String header = response.getHeaders().getFirst("X-Consul-Index");
		if (!response.getStatusCode().is2xxSuccessful() || header == null) {
			throw new IllegalStateException("Consul returned status " + response.getStatusCode());
		}
		long currentIndex = Math.max(1, Long.parseLong(header));
		if (isRunning()) {
			this.maintenance.put(service,
					inMaintenance(service, Objects.requireNonNullElse(response.getBody(), List.of())));
			forget(service);
			if (currentIndex != previousIndex) {
				changed(service, currentIndex);
			}
		}
		return currentIndex;
	}

	/**
	 * Returns the addresses of the instances in maintenance mode, as {@code host:port}.
	 */
	public Set<String> inMaintenance(String service) {
		return this.maintenance.getOrDefault(service, Set.of());
	}

	private static Set<String> inMaintenance(String service, List<HealthService> instances) {
		Set<String> withdrawn = new HashSet<>();
		Map<String, Boolean> nodesWithdrawn = new HashMap<>();
		for (HealthService each : instances) {
			ConsulServiceInstance instance = new ConsulServiceInstance(each, service);
			String address = instance.getHost() + ":" + instance.getPort();
			if (hasCheck(each, "_service_maintenance")) {
				withdrawn.add(address);
			}
			// each proxy registers a Pushgateway on its own node
			nodesWithdrawn.merge(address, hasCheck(each, "_node_maintenance"), Boolean::logicalAnd);
		}
		nodesWithdrawn.values().removeIf((all) -> !all);
		withdrawn.addAll(nodesWithdrawn.keySet());
		return withdrawn;
	}

	private static boolean hasCheck(HealthService instance, String id) {
		return instance.getChecks().stream().anyMatch((check) -> check.getCheckId().startsWith(id));
	}

	private void forget(String service) {
		Cache cache = (this.caches != null) ? this.caches.getCache(CACHE) : null;
		if (cache != null) {
			cache.evict(service);
		}
	}

	private void changed(String service, long index) {
		if (this.changes.put(service, index) != null || index > 1) {
			this.events.publishEvent(new HeartbeatEvent(this, Map.copyOf(this.changes)));
		}
	}

	private static void rest() {
		try {
			TimeUnit.MILLISECONDS.sleep(RETRY_DELAY.toMillis());
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	@Override
	public void stop() {
		super.stop();
		ExecutorService running = this.threads;
		if (running != null) {
			running.shutdownNow();
		}
	}

}
