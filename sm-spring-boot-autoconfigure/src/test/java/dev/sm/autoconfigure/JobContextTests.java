package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.autoconfigure.operations.SmEndpointAutoConfiguration;
import dev.sm.autoconfigure.operations.SmMetricsAutoConfiguration;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.internal.concurrent.ThreadScheduler;
import dev.sm.job.JobRun;
import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardManagerException;
import dev.sm.shard.ShardSpec;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.contextpropagation.ObservationThreadLocalAccessor;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import reactor.core.publisher.Mono;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

/** Jobs among the beans, threads and settings of an application. */
@Tag("full")
@Timeout(60)
class JobContextTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withPropertyValues("sm.service=" + UUID.randomUUID(), "sm.shards.count=1");

	// https://github.com/kagkarlsson/db-scheduler/issues/61
	@Test
	void instanceWhereAJobIsOffLeavesItToTheOthers() {
		Switched off = new Switched();
		Switched on = new Switched();
		this.runner.withBean(Switched.class, () -> off)
			.withPropertyValues("sm.participant.id=web", "cron=-")
			.run((web) -> {
				Jobs jobs = web.getBean(Jobs.class);
				jobs.runNow("switched");
				eventually(() -> jobs.status("switched").lastSuccess() != null);
				this.runner.withBean(Switched.class, () -> on)
					.withPropertyValues("sm.participant.id=worker", "cron=* * * * * *")
					.run((worker) -> eventually(() -> !on.runs.isEmpty()));
				assertThat(off.runs).hasSize(1);
			});
	}

	// https://github.com/spring-attic/spring-cloud-sleuth/issues/1891
	@Test
	void publisherSeesTheObservationAndAFailingHandlerFailsNoRun() {
		ObservationRegistry observations = ObservationRegistry.create();
		observations.observationConfig().observationHandler(new ObservationHandler<>() {

			@Override
			public boolean supportsContext(Observation.Context context) {
				return "sm.job.run".equals(context.getName());
			}

			@Override
			public void onStop(Observation.Context context) {
				throw new IllegalStateException("broken");
			}

		});
		this.runner.withBean(Traced.class).withBean(ObservationRegistry.class, () -> observations).run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			jobs.runNow("traced");
			eventually(() -> jobs.status("traced").lastSuccess() != null);
			assertThat(context.getBean(Traced.class).parents).containsOnly("sm.job.run");
		});
	}

	@Test
	void zoneMayBeWrittenAsForSpring() {
		this.runner.withBean(Traced.class).withPropertyValues("zone=GMT+5:30").run((context) -> {
			Jobs jobs = context.getBean(Jobs.class);
			eventually(() -> jobs.status("traced").nextRun() != null);
			assertThat(String.valueOf(jobs.status("traced").nextRun())).endsWith("-06-30T18:30:00Z");
		});
	}

	// https://github.com/jobrunr/jobrunr/issues/1495
	@Test
	void runInheritsNothingFromTheThreadThatAsksForIt() throws Exception {
		InheritableThreadLocal<String> tenant = new InheritableThreadLocal<>();
		try (ThreadScheduler threads = new ThreadScheduler("jobs", false, null)) {
			threads.later(0, () -> {
			});
			tenant.set("acme");
			CompletableFuture<String> seen = new CompletableFuture<>();
			threads.execute(() -> seen.complete(tenant.get()));
			assertThat(seen.get()).isNull();
		}
		finally {
			tenant.remove();
		}
	}

	// https://github.com/spring-projects/spring-boot/issues/25315
	@Test
	void callBeforeTheStartIsExplained() {
		this.runner.withUserConfiguration(Untimely.class).run((context) -> {
			assertThat(context.getBean("early", String.class)).contains("ApplicationRunner");
		});
	}

	@Test
	void singleJobsIgnoreMaxShardsAndFollowADrain() {
		ApplicationContextRunner application = this.runner.withBean(Pair.class)
			.withConfiguration(AutoConfigurations.of(SmMetricsAutoConfiguration.class))
			.withBean(SimpleMeterRegistry.class)
			.withPropertyValues("sm.participant.max-shards=1");
		application.withPropertyValues("sm.participant.id=a").run((a) -> {
			eventually(() -> a.getBean(Pair.class).ran.size() == 2);
			String service = a.getBean(ShardManager.class).service() + ".jobs";
			a.getBean(SimpleMeterRegistry.class).get("sm.shards.unplaced").tag("sm.service", service).gauge();
			application.withPropertyValues("sm.participant.id=b").run((b) -> {
				b.getBean(ShardManager.class).drain("a");
				eventually(() -> b.getBean(Pair.class).ran.size() == 2);
			});
		});
	}

	@Test
	void shardThatNoOtherMayOwnGetsAPlannedDropAtAShutdown() {
		Tagged job = new Tagged();
		this.runner.withBean(Tagged.class)
			.withPropertyValues("sm.participant.id=other", "sm.shards.count=0")
			.run((other) -> {
				this.runner.withBean(Tagged.class, () -> job)
					.withPropertyValues("sm.participant.id=gpu", "sm.participant.tags=gpu", "sm.shards.count=0",
							"spring.lifecycle.timeout-per-shutdown-phase=1h")
					.run((gpu) -> eventually(() -> job.started.get() > 0));
				assertThat(job.started).hasValue(job.done.get());
			});
	}

	@Test
	void methodOfAHandlerOnAPlainBeanFailsTheStart() {
		this.runner.withBean(Plain.class)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("must have @ShardHandler", "@ShardIds method 'ids'"));
	}

	@Test
	void applicationMayMockJobs() {
		this.runner.withConfiguration(AutoConfigurations.of(SmEndpointAutoConfiguration.class))
			.withPropertyValues("management.endpoints.web.exposure.include=*")
			.withInitializer((context) -> context.getBeanFactory().registerSingleton("smJobs", mock(Jobs.class)))
			.run((context) -> assertThat(context).hasNotFailed());
	}

	private static void eventually(Callable<Boolean> condition) {
		Awaitility.await().pollInterval(Duration.ofMillis(20)).atMost(Duration.ofSeconds(20)).until(condition);
	}

	static class Switched {

		final List<JobRun> runs = new CopyOnWriteArrayList<>();

		@ShardScheduled(name = "switched", cron = "${cron}")
		void run(JobRun run) {
			this.runs.add(run);
		}

	}

	static class Traced {

		final List<String> parents = new CopyOnWriteArrayList<>();

		@ShardScheduled(name = "traced", cron = "0 0 0 1 7 *", zone = "${zone:}")
		Mono<Boolean> run() {
			return Mono.deferContextual((context) -> {
				Observation parent = context.get(ObservationThreadLocalAccessor.KEY);
				return Mono.just(this.parents.add(parent.getContext().getName()));
			});
		}

	}

	static class Pair {

		final Set<String> ran = ConcurrentHashMap.newKeySet();

		@ShardScheduled(fixedDelay = 50)
		void first(JobRun run) {
			this.ran.add(run.job());
		}

		@ShardScheduled(fixedDelay = 50)
		void second(JobRun run) {
			this.ran.add(run.job());
		}

	}

	static class Plain {

		@ShardIds
		List<ShardSpec> ids() {
			return List.of(ShardSpec.builder("model").tags("gpu").build());
		}

	}

	@ShardHandler
	static class Tagged extends Plain {

		final AtomicInteger started = new AtomicInteger();

		final AtomicInteger done = new AtomicInteger();

		@ShardScheduled(fixedDelay = 1)
		Mono<Long> train(String model) {
			this.started.incrementAndGet();
			return Mono.delay(Duration.ofMillis(300)).doOnNext((end) -> this.done.incrementAndGet());
		}

	}

	static class Untimely {

		@Bean
		String early(Jobs jobs) {
			try {
				return jobs.status("switched").toString();
			}
			catch (ShardManagerException ex) {
				return ex.getMessage();
			}
		}

	}

}
