package dev.sm.internal.operations.metrics;

import java.util.List;

import dev.sm.internal.state.StateReport;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;

/** Metrics of state that is lost or cannot move, tagged by service. Thread-safe. */
public class StateMetrics implements MeterBinder {

	private final StateReport report;

	private final List<String> services;

	public StateMetrics(StateReport report, List<String> services) {
		this.report = report;
		this.services = services;
	}

	@Override
	public void bindTo(MeterRegistry registry) {
		for (String service : this.services) {
			FunctionCounter.builder("sm.states.lost", this.report, (report) -> report.losses(service))
				.description("Shards that lost their state, or its latest changes")
				.tag(OwnershipMetrics.SERVICE, service)
				.register(registry);
			Gauge.builder("sm.states.blocked", this.report, (report) -> report.blocked(service))
				.description("Shards whose state cannot be handed over")
				.tag(OwnershipMetrics.SERVICE, service)
				.register(registry);
		}
	}

}
