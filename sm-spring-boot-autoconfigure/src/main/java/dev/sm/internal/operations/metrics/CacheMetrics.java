package dev.sm.internal.operations.metrics;

import java.util.Locale;

import dev.sm.internal.cache.CacheListener;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;

/**
 * Metrics of commands and events of the pools' nodes. It records nothing before it is
 * bound, so pools can be created before there are registries. Thread-safe.
 */
public class CacheMetrics implements CacheListener, MeterBinder {

	private final Timers<Command> timers = new Timers<>(CacheMetrics::timer);

	private final EventCounters<NodeEvent> events = new EventCounters<>(CacheMetrics::counter);

	@Override
	public void bindTo(MeterRegistry registry) {
		this.timers.add(registry);
		this.events.add(registry);
	}

	@Override
	public void onCommand(String pool, String node, String operation, Outcome outcome, long nanos) {
		this.timers.record(new Command(pool, node, operation, outcome), nanos);
	}

	@Override
	public void onEvent(String pool, String node, Event event) {
		this.events.increment(new NodeEvent(pool, node, event));
	}

	private static Counter counter(NodeEvent event, MeterRegistry registry) {
		return Counter.builder("sm.cache.node.events")
			.description("Events of cache nodes, such as opened circuit breakers")
			.tag("pool", event.pool)
			.tag("node", event.node)
			.tag("event", event.event.name().toLowerCase(Locale.ROOT))
			.register(registry);
	}

	private static Timer timer(Command command, MeterRegistry registry) {
		return Timer.builder("sm.cache.operations")
			.description("Commands to cache nodes")
			.tag("pool", command.pool)
			.tag("node", command.node)
			.tag("operation", command.operation)
			.tag("outcome", command.outcome.name().toLowerCase(Locale.ROOT))
			.register(registry);
	}

	private record NodeEvent(String pool, String node, Event event) {

	}

	private record Command(String pool, String node, String operation, Outcome outcome) {

	}

}
