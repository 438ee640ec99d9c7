package dev.sm.internal.operations.observation;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.ownership.TestShard;
import io.micrometer.observation.ObservationRegistry;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ObservedHandlersTests {

	private static final int OBSERVED_PER_PERIOD = 500;

	private static final Duration PERIOD = Duration.ofSeconds(10);

	@Test
	void thousandsOfCallsAllRunAndFewAreObserved() throws Exception {
		AtomicInteger observed = new AtomicInteger();
		ObservationRegistry registry = ObservationRegistry.create();
		registry.observationConfig().observationHandler((context) -> observed.incrementAndGet() > 0);
		long start = System.nanoTime();
		ObservedHandlers handlers = new ObservedHandlers(registry);
		AtomicInteger calls = new AtomicInteger();
		for (int call = 0; call < 5000; call++) {
			handlers.intercept(Event.DROP, TestShard.held("7"), calls::incrementAndGet);
		}
		assertThat(calls).hasValue(5000);
		// The calls fit into one period, unless the machine pauses.
		int periods = 1 + (int) Duration.ofNanos(System.nanoTime() - start).dividedBy(PERIOD);
		assertThat(observed).hasValueBetween(OBSERVED_PER_PERIOD, periods * OBSERVED_PER_PERIOD);
	}

}
