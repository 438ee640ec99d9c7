package dev.sm.internal.operations.metrics;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.concurrent.atomic.AtomicReference;

import dev.sm.autoconfigure.SmAutoConfiguration;
import dev.sm.autoconfigure.operations.SmMetricsAutoConfiguration;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.shard.ShardSpec;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link JobMetrics}.
 */
@Tag("full")
class JobMetricsTests {

	private final MeterRegistry registry = new SimpleMeterRegistry();

	private final AtomicReference<Instant> now = new AtomicReference<>(Instant.parse("2026-01-01T00:00:00Z"));

	@Test
	void jobOfAShardWithoutAnOwnerIsFailingAndOverdue() {
		InstantSource time = this.now::get;
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmMetricsAutoConfiguration.class))
			.withPropertyValues("sm.coordination.prefix=/job-metrics", "sm.shards.count=0")
			.withBean(MeterRegistry.class, () -> this.registry)
			.withBean(Clock.class, () -> time.withZone(ZoneOffset.UTC))
			.withBean(Exports.class)
			.run((context) -> {
				Awaitility.await().until(() -> gauge("sm.job.failing") == 0);
				ShardManager manager = context.getBean(ShardManager.class);
				manager.add(ShardSpec.builder("acme").build());
				Awaitility.await().until(() -> gauge("sm.job.failing") == 1);
				manager.update(ShardSpec.builder("acme").tags("gpu").build());
				Awaitility.await().until(() -> manager.held().isEmpty());
				assertThat(gauge("sm.job.overdue")).isZero();

				this.now.updateAndGet((now) -> now.plus(Duration.ofMinutes(62)));
				assertThat(gauge("sm.job.overdue")).isOne();
				assertThat(gauge("sm.job.failing")).isOne();
			});
	}

	@Test
	void serviceThatNobodyUsesHasNoValuesForAlerts() {
		new ApplicationContextRunner()
			.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class, SmMetricsAutoConfiguration.class))
			.withPropertyValues("sm.coordination.prefix=/unused", "sm.service=shop")
			.withBean(MeterRegistry.class, () -> this.registry)
			.withBean(Outbox.class)
			.run((context) -> {
				Awaitility.await().until(() -> gauge("sm.controller", "shop.jobs") == 1);
				assertThat(gauge("sm.controller", "shop")).isNaN();
				assertThat(gauge("sm.shards.unplaced", "shop")).isNaN();
			});
	}

	private double gauge(String name, String service) {
		return this.registry.get(name).tag("sm.service", service).gauge().value();
	}

	private double gauge(String name) {
		return this.registry.get(name).tag("sm.job", "export").gauge().value();
	}

	static class Outbox {

		@ShardScheduled(fixedDelayString = "1h")
		void send() {
		}

	}

	static class Exports {

		@ShardScheduled(name = "export", fixedDelayString = "1h")
		void export(String tenant) {
			throw new IllegalStateException("no space left for " + tenant);
		}

	}

}
