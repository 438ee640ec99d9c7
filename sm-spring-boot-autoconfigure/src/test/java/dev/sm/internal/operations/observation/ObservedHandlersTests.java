package dev.sm.internal.operations.observation;

import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.internal.ownership.ShardLifecycleInterceptor.Event;
import dev.sm.internal.ownership.TestShard;
import io.micrometer.observation.ObservationRegistry;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ObservedHandlersTests {

	@Test
	void thousandsOfCallsAllRunAndFewAreObserved() throws Exception {
		AtomicInteger observed = new AtomicInteger();
		ObservationRegistry registry = ObservationRegistry.create();
		registry.observationConfig().observationHandler((context) -> observed.incrementAndGet() > 0);
		ObservedHandlers handlers = new ObservedHandlers(registry);
		AtomicInteger calls = new AtomicInteger();
		for (int call = 0; call < 5000; call++) {
			handlers.intercept(Event.DROP, TestShard.held("7"), calls::incrementAndGet);
		}
		assertThat(calls).hasValue(5000);
		assertThat(observed).hasValueBetween(500, 2500);
	}

}
