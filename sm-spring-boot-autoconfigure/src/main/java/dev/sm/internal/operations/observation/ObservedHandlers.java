package dev.sm.internal.operations.observation;

import java.time.Duration;
import java.util.Locale;

import dev.sm.internal.ownership.ShardLifecycleInterceptor;
import dev.sm.shard.Shard;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;

/**
 * Interceptor that creates an observation {@code sm.handler.call} for each call of a
 * shard handler, but at most 500 in ten seconds: thousands of shards would flood the
 * tracer, and wait for it. Thread-safe.
 */
public final class ObservedHandlers implements ShardLifecycleInterceptor {

	private static final int MAX_CALLS = 500;

	private static final Duration RATE_LIMIT_PERIOD = Duration.ofSeconds(10);

	private final ObservationRegistry registry;

	private long periodStartNanos = System.nanoTime();

	private int calls;

	public ObservedHandlers(ObservationRegistry registry) {
		this.registry = registry;
	}

	@Override
	public void intercept(Event event, Shard shard, Call call) throws Exception {
		if (!tryAcquirePermit()) {
			call.proceed();
			return;
		}
		String name = event.name().toLowerCase(Locale.ROOT);
		Observation.createNotStarted("sm.handler.call", this.registry)
			.contextualName(name + " shard of " + shard.service())
			.lowCardinalityKeyValue("sm.service", shard.service())
			.lowCardinalityKeyValue("event", name)
			.highCardinalityKeyValue("shard", shard.id())
			.highCardinalityKeyValue("epoch", Long.toString(shard.epoch()))
			.observeChecked(call::proceed);
	}

	private synchronized boolean tryAcquirePermit() {
		long nowNanos = System.nanoTime();
		if (nowNanos - this.periodStartNanos >= RATE_LIMIT_PERIOD.toNanos()) {
			this.periodStartNanos = nowNanos;
			this.calls = 0;
		}
		this.calls++;
		return this.calls <= MAX_CALLS;
	}

}
