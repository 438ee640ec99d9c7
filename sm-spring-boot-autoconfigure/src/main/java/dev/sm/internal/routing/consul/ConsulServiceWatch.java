package dev.sm.internal.routing.consul;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.DaemonThreads;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.cloud.consul.ConsulClient;
import org.springframework.cloud.consul.ConsulClient.QueryParams;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;
import org.springframework.http.ResponseEntity;

/**
 * Watch for the healthy instances of services in Consul, by blocking queries. After a
 * change, it clears the cache of Spring Cloud LoadBalancer and publishes Spring Cloud's
 * discovery event. It uses one thread for each service.
 */
public final class ConsulServiceWatch implements SmartLifecycle {

	private static final Logger logger = LoggerFactory.getLogger(ConsulServiceWatch.class);

	/** The name of the instance cache in Spring Cloud LoadBalancer. */
	private static final String CACHE = "CachingServiceInstanceListSupplierCache";

	private static final Duration WAIT = Duration.ofSeconds(20);

	/**
	 * The shorter wait after a change: a concurrent lookup may have put the old instances
	 * into the cache after it was cleared.
	 */
	private static final Duration WAIT_AFTER_CHANGE = Duration.ofSeconds(1);

	private static final Duration RETRY_DELAY = Duration.ofMillis(500);

	private final ConsulClient consul;

	private final @Nullable String token;

	private final Collection<String> services;

	private final @Nullable CacheManager caches;

	private final ApplicationEventPublisher events;

	private final Map<String, Long> changes = new ConcurrentHashMap<>();

	private volatile @Nullable ExecutorService threads;

	public ConsulServiceWatch(ConsulClient consul, @Nullable String token, Collection<String> services,
			@Nullable CacheManager caches, ApplicationEventPublisher events) {
		this.consul = consul;
		this.token = token;
		this.services = services;
		this.caches = caches;
		this.events = events;
	}

	@Override
	public void start() {
		ExecutorService started = Executors.newCachedThreadPool(DaemonThreads.named("sm-consul-services"));
		this.threads = started;
		this.services.forEach((service) -> started.execute(() -> watch(service)));
	}

	private void watch(String service) {
		long index = 0;
		Duration wait = WAIT;
		while (isRunning()) {
			try {
				long now = await(service, index, wait);
				wait = (now != index) ? WAIT_AFTER_CHANGE : WAIT;
				// also if it goes back: later changes were not read yet
				index = now;
			}
			catch (RuntimeException ex) {
				logger.debug("Lost the watch of service '{}' in Consul. Reconnecting", service, ex);
				index = 0;
				rest();
			}
		}
	}

	private long await(String service, long before, Duration wait) {
		QueryParams query = (before > 0) ? new QueryParams(wait.toSeconds(), before) : QueryParams.DEFAULT;
		ResponseEntity<?> response = this.consul.getHealthServices(service, true, this.token, List.of(), query);
		String header = response.getHeaders().getFirst("X-Consul-Index");
		if (!response.getStatusCode().is2xxSuccessful() || header == null) {
			throw new IllegalStateException("Consul returned status " + response.getStatusCode());
		}
		long now = Math.max(1, Long.parseLong(header));
		if (isRunning()) {
			forget(service);
			if (now != before) {
				changed(service, now);
			}
		}
		return now;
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
		ExecutorService running = this.threads;
		this.threads = null;
		if (running != null) {
			running.shutdownNow();
		}
	}

	@Override
	public boolean isRunning() {
		return this.threads != null;
	}

	@Override
	public boolean isPauseable() {
		return false;
	}

}
