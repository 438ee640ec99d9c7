package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;

/** Jobs while an application starts. */
@Tag("full")
@Timeout(60)
class JobReadinessTests {

	private final String service = UUID.randomUUID().toString();

	@Test
	void instanceThatIsStartingLeavesAllJobsToOneThatIsReady() {
		try (ConfigurableApplicationContext first = start("first", (context) -> {
		}); ConfigurableApplicationContext second = start("second", (context) -> {
			Work work = first.getBean(Work.class);
			int before = work.runs.get();
			eventually(() -> work.runs.get() > before + 40);
			assertThat(held(context)).isZero();
			assertThat(context.getBean(Work.class).runs).hasValue(0);
		})) {
			eventually(() -> held(second) == 3 && second.getBean(Work.class).runs.get() > 0);
		}
	}

	@Test
	void onlyInstanceRunsWhatItsRunnerAsksForAndNothingElse() {
		try (ConfigurableApplicationContext only = start("only", (context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			eventually(() -> held(context) == 6);
			jobs.runNow("one");
			eventually(() -> jobs.status("one").lastSuccess() != null);
			assertThat(context.getBean(Work.class).runs).hasValue(1);
		})) {
			eventually(() -> only.getBean(Work.class).runs.get() > 1);
		}
	}

	private ConfigurableApplicationContext start(String id, Consumer<ConfigurableApplicationContext> runner) {
		return new SpringApplicationBuilder(Application.class, Work.class).web(WebApplicationType.NONE)
			.properties("sm.service=" + this.service, "sm.participant.id=" + id, "sm.shards.count=4")
			.initializers((GenericApplicationContext context) -> context.registerBean(ApplicationRunner.class,
					() -> (arguments) -> runner.accept(context)))
			.run();
	}

	private int held(ConfigurableApplicationContext context) {
		ShardManager manager = context.getBean(ShardManager.class);
		return manager.held().size() + manager.forService(this.service + ".jobs").held().size();
	}

	private static void eventually(Callable<Boolean> condition) {
		Awaitility.await().pollInterval(Duration.ofMillis(20)).atMost(Duration.ofSeconds(20)).until(condition);
	}

	@ImportAutoConfiguration(SmAutoConfiguration.class)
	static class Application {

	}

	static class Work {

		final AtomicInteger runs = new AtomicInteger();

		@ShardScheduled(name = "one", fixedDelay = 100)
		void one() {
			this.runs.incrementAndGet();
		}

		@ShardScheduled(fixedDelay = 100)
		void two() {
			this.runs.incrementAndGet();
		}

		@ShardScheduled(fixedDelay = 100)
		void each(String id) {
			this.runs.incrementAndGet();
		}

	}

}
