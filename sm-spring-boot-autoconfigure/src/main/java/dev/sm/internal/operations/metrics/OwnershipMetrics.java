package dev.sm.internal.operations.metrics;

import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;

import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.manager.ServiceDescription;
import dev.sm.manager.ShardState;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;

/**
 * Metrics of ownership, tagged by service. If the whole service is known, they include
 * its number of shards, in total and by state. None is tagged by shard or participant, so
 * their number stays small. Thread-safe.
 */
public class OwnershipMetrics implements MeterBinder {

	/**
	 * The tag for the service. It is not {@code service}, because monitoring systems set
	 * that themselves.
	 */
	static final String SERVICE = "sm.service";

	private final ShardingRuntime runtime;

	public OwnershipMetrics(ShardingRuntime runtime) {
		this.runtime = runtime;
	}

	@Override
	public void bindTo(MeterRegistry registry) {
		Gauge.builder("sm.session.valid", () -> this.runtime.status().valid() ? 1 : 0)
			.description("Whether the session of this instance is valid: 1 or 0")
			.register(registry);
		Gauge.builder("sm.peers.unreachable", () -> this.runtime.unreachablePeers().size())
			.description("Other participants that this instance cannot reach on their ports")
			.register(registry);
		bindServices(registry);
	}

	/** Registers the meters of the services that have none yet. */
	public void bindServices(MeterRegistry registry) {
		for (String name : this.runtime.services()) {
			if (registry.find("sm.shards.held").tag(SERVICE, name).meter() == null) {
				bindService(registry, name);
			}
		}
	}

	private void bindService(MeterRegistry registry, String service) {
		FunctionCounter.builder("sm.shards.dropped.late", service, this.runtime::lateDrops)
			.description("Shards that this instance dropped so late that another instance may have owned them")
			.tag(SERVICE, service)
			.register(registry);
		gauge(registry, service, "sm.shards.held", "Shards that this instance owns",
				() -> this.runtime.manager(service).held().size());
		gauge(registry, service, "sm.shards", "Shards of the service",
				() -> known(service, (known) -> known.shards().size()));
		gauge(registry, service, "sm.shards.assigned", "Shards that have an owner",
				() -> count(service, (shard) -> shard.owner() != null));
		gauge(registry, service, "sm.shards.unplaced", "Shards that no participant can own",
				() -> count(service, (shard) -> shard.state() == ShardState.UNPLACED));
		gauge(registry, service, "sm.shards.failing", "Shards whose handler fails or hangs",
				() -> count(service, (shard) -> shard.state() == ShardState.FAILING));
		gauge(registry, service, "sm.participants", "Participants of the service",
				() -> known(service, (known) -> known.participants().size()));
		gauge(registry, service, "sm.generation", "Generation of the assignment",
				() -> known(service, ServiceDescription::generation));
		gauge(registry, service, "sm.controller", "Whether this instance is the controller: 1 or 0", () -> {
			if (this.runtime.isUnused(service)) {
				return Double.NaN;
			}
			return isController(service) ? 1.0 : 0.0;
		});
	}

	private double count(String service, Predicate<ServiceDescription.ShardInfo> counted) {
		return known(service, (known) -> known.shards().stream().filter(counted).count());
	}

	/**
	 * Returns a value of the service, or NaN if the service is unused or known in part
	 * only, or the data is outdated.
	 */
	private double known(String service, ToDoubleFunction<ServiceDescription> value) {
		return this.runtime.isUnused(service) ? Double.NaN
				: current(service).map(value::applyAsDouble).orElse(Double.NaN);
	}

	private boolean isController(String service) {
		return current(service).filter((known) -> this.runtime.participantId().equals(known.controller())).isPresent();
	}

	/** Without a session, what this instance knows of a service may be outdated. */
	private Optional<ServiceDescription> current(String service) {
		return this.runtime.status().valid() ? this.runtime.manager(service).known() : Optional.empty();
	}

	private static void gauge(MeterRegistry registry, String service, String name, String description,
			Supplier<Number> value) {
		Gauge.builder(name, value).description(description).tag(SERVICE, service).register(registry);
	}

}
