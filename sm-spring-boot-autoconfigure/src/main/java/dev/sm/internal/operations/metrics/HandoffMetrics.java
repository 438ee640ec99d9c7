package dev.sm.internal.operations.metrics;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.operations.event.HandoffListener;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;

/**
 * Metrics of handoffs and failed participants, as the controller sees them. Thread-safe.
 */
public class HandoffMetrics implements HandoffListener, MeterBinder {

	private final List<MeterRegistry> registries = new CopyOnWriteArrayList<>();

	private final Iterable<String> services;

	/**
	 * Creates the metrics; nothing is measured before they are bound.
	 * @param services the services in which this instance participates
	 */
	public HandoffMetrics(Iterable<String> services) {
		this.services = services;
	}

	/**
	 * Registers all meters up front. If a meter appeared with its first value, alerts
	 * would miss that.
	 */
	@Override
	public void bindTo(MeterRegistry registry) {
		this.registries.add(registry);
		this.services.forEach((service) -> {
			timer(service, registry);
			counter(service, registry);
		});
	}

	@Override
	public void handedOver(String service, long gapMillis) {
		this.registries.forEach((registry) -> timer(service, registry).record(gapMillis, TimeUnit.MILLISECONDS));
	}

	@Override
	public void lost(String service) {
		this.registries.forEach((registry) -> counter(service, registry).increment());
	}

	private static Timer timer(String service, MeterRegistry registry) {
		return Timer.builder("sm.handoff.gap")
			.description("Time without an owner during a handoff")
			.tag(OwnershipMetrics.SERVICE, service)
			.register(registry);
	}

	private static Counter counter(String service, MeterRegistry registry) {
		return Counter.builder("sm.participants.lost")
			.description("Participants that failed while they owned shards")
			.tag(OwnershipMetrics.SERVICE, service)
			.register(registry);
	}

}
