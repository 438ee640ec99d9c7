package dev.sm.internal.operations.observation;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.operations.SmMetricsAutoConfiguration;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

class CommandMeterBypassTests {

	private final List<String> lookedUp = new CopyOnWriteArrayList<>();

	private final List<String> handled = new CopyOnWriteArrayList<>();

	@Test
	void commandsLookUpNoMeterAndStillReachOtherHandlers() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(MetricsAutoConfiguration.class, ObservationAutoConfiguration.class,
					SmAutoConfiguration.class, SmMetricsAutoConfiguration.class))
			.withBean(SimpleMeterRegistry.class)
			.withBean(LookUps.class, LookUps::new)
			.withBean(Tracer.class, Tracer::new)
			.run((context) -> {
				ObservationRegistry registry = context.getBean(ObservationRegistry.class);
				Observation.start("sm.cache.command", registry).stop();
				Observation.start("checkout", registry).stop();
				assertThat(this.lookedUp).contains("checkout").doesNotContain("sm.cache.command");
				assertThat(this.handled).contains("checkout", "sm.cache.command");
			});
	}

	private final class LookUps implements MeterFilter {

		@Override
		public Meter.Id map(Meter.Id id) {
			CommandMeterBypassTests.this.lookedUp.add(id.getName());
			return id;
		}

	}

	private final class Tracer implements ObservationHandler<Observation.Context> {

		@Override
		public boolean supportsContext(Observation.Context context) {
			return true;
		}

		@Override
		public void onStop(Observation.Context context) {
			CommandMeterBypassTests.this.handled.add(context.getName());
		}

	}

}
