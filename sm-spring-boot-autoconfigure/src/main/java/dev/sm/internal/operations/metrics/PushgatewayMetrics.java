package dev.sm.internal.operations.metrics;

import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

import dev.sm.internal.services.pushgateway.PushgatewayStatus;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;

/**
 * Metrics of the proxy for Pushgateways. {@code sm.pushgateway.members} counts active
 * gateways, and {@code sm.pushgateway.removed} the copies that this instance has removed.
 * {@code sm.pushgateway.duplicates} and {@code sm.pushgateway.misplaced} count groups in
 * the last cleanup, on the instance that runs it.
 */
public final class PushgatewayMetrics implements MeterBinder {

	private static final String PREFIX = "sm.pushgateway.";

	private final Supplier<PushgatewayStatus> status;

	public PushgatewayMetrics(Supplier<PushgatewayStatus> status) {
		this.status = status;
	}

	@Override
	public void bindTo(MeterRegistry registry) {
		gauge(registry, "members", "Active Pushgateways",
				(now) -> now.gateways()
					.stream()
					.filter((gateway) -> gateway.state() == PushgatewayStatus.State.MEMBER)
					.count());
		gauge(registry, "duplicates", "Groups on several Pushgateways", PushgatewayStatus::duplicates);
		gauge(registry, "misplaced", "Groups that are not on their current Pushgateway", PushgatewayStatus::misplaced);
		FunctionCounter.builder(PREFIX + "removed", this.status, (supplier) -> supplier.get().removed())
			.description("Removed copies of groups")
			.register(registry);
	}

	private void gauge(MeterRegistry registry, String name, String description,
			ToDoubleFunction<PushgatewayStatus> value) {
		Gauge.builder(PREFIX + name, () -> value.applyAsDouble(this.status.get()))
			.description(description)
			.register(registry);
	}

}
