package dev.sm.internal.call;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

import dev.sm.autoconfigure.operations.SmHealthAutoConfiguration;
import dev.sm.call.ShardKey;
import dev.sm.internal.operations.health.SmHealthIndicator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.stereotype.Service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Keyed methods that are still running at their timeout. */
@Tag("full")
@Timeout(90)
class OverdueCallTests {

	private static final List<Class<?>> BEANS = List.of(Work.class, Gate.class, WithHealth.class);

	private final Instances instances = new Instances();

	private ConfigurableApplicationContext owner;

	private Gate gate;

	private Work work;

	@BeforeEach
	void start() {
		this.owner = this.instances.start("owner", BEANS, "sm.calls.timeout=3s", "sm.calls.concurrency=4");
		Instances.awaitEven(this.owner);
		this.gate = this.owner.getBean(Gate.class);
		this.work = this.owner.getBean(Work.class);
	}

	@AfterEach
	void stop() {
		this.gate.open.complete(true);
		this.instances.close();
	}

	@Test
	void healthShowsThoseThatRemainAndIsDownIfTheyAreMany() {
		CompletableFuture<Boolean> first = this.work.ignoreInterrupt("first");
		await().atMost(Duration.ofSeconds(15))
			.untilAsserted(() -> assertThat(health().getDetails()).containsEntry("stuckCalls",
					Map.of("work.ignoreInterrupt", 1L)));
		assertThat(health().getStatus()).isEqualTo(Status.UP);
		CompletableFuture<Boolean> second = this.work.ignoreInterrupt("second");
		await().atMost(Duration.ofSeconds(15)).until(() -> health().getStatus().equals(Status.DOWN));
		this.gate.open.complete(true);
		await().until(() -> first.isDone() && second.isDone() && !health().getDetails().containsKey("stuckCalls"));
		assertThat(health().getStatus()).isEqualTo(Status.UP);
	}

	private Health health() {
		return this.owner.getBean(SmHealthIndicator.class).health();
	}

	static class Gate {

		final CompletableFuture<Boolean> open = new CompletableFuture<>();

	}

	@Service("work")
	static class Work {

		private final Gate gate;

		Work(Gate gate) {
			this.gate = gate;
		}

		CompletableFuture<Boolean> ignoreInterrupt(@ShardKey String key) {
			return CompletableFuture.completedFuture(this.gate.open.join());
		}

	}

	@Configuration(proxyBeanMethods = false)
	@ImportAutoConfiguration(SmHealthAutoConfiguration.class)
	static class WithHealth {

	}

}
