package dev.sm.internal.operations.metrics;

import java.util.Locale;

import dev.sm.internal.ownership.ShardLifecycleInterceptor;
import dev.sm.shard.Shard;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;

/**
 * Metrics of the duration and failures of shard handlers' calls. It records nothing
 * before it is bound, so handlers can run before there are registries. Thread-safe.
 */
public class HandlerMetrics implements MeterBinder, ShardLifecycleInterceptor {

	private final Timers<TimedCall> timers = new Timers<>(HandlerMetrics::timer);

	@Override
	public void bindTo(MeterRegistry registry) {
		this.timers.add(registry);
	}

	@Override
	public void intercept(Event event, Shard shard, Call call) throws Exception {
		long startNanos = System.nanoTime();
		String outcome = "failure";
		try {
			call.proceed();
			outcome = "success";
		}
		finally {
			this.timers.record(new TimedCall(shard.service(), event, outcome), System.nanoTime() - startNanos);
		}
	}

	private static Timer timer(TimedCall call, MeterRegistry registry) {
		return Timer.builder("sm.handler")
			.description("Calls of shard handlers")
			.tag(OwnershipMetrics.SERVICE, call.service)
			.tag("event", call.event.name().toLowerCase(Locale.ROOT))
			.tag("outcome", call.outcome)
			.register(registry);
	}

	private record TimedCall(String service, Event event, String outcome) {

	}

}
