package dev.sm.autoconfigure;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.call.ShardKey;
import dev.sm.coordination.CoordinationStore;
import dev.sm.fixture.SwitchableStore;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.OnShardDrop;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.job.JobRun;
import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.manager.ShardState;
import dev.sm.routing.ShardRouter;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.MDC;
import reactor.core.publisher.Mono;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

import static org.assertj.core.api.Assertions.assertThat;

/** Runs of jobs on real threads. */
@Tag("full")
@Timeout(60)
class JobRunTests {

	private final ApplicationContextRunner runner = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withPropertyValues("sm.service=" + UUID.randomUUID(), "sm.shards.count=1");

	@Test
	void drainWaitsForARunWhileOtherJobsGoOn() {
		Nightly job = new Nightly();
		ApplicationContextRunner application = this.runner.withBean(Nightly.class, () -> job)
			.withPropertyValues("sm.shards.handler-timeout=1s");
		application.withPropertyValues("sm.participant.id=first").run((first) -> {
			eventually(() -> job.runs.size() == 1);
			application.withPropertyValues("sm.participant.id=second").run((second) -> {
				ShardManager manager = second.getBean(ShardManager.class);
				manager.drain("first");
				eventually(() -> manager.describe().shards().get(0).state() == ShardState.DROPPING);
				int ticks = job.ticks.get();
				eventually(() -> job.ticks.get() > ticks + 15);
				assertThat(second.getBean(Jobs.class).status("long").running()).isTrue();
				assertThat(second.getBean(Jobs.class).status("long").runningOn()).isEqualTo("first");
				assertThat(second.getBean(Jobs.class).status("long").runningSince())
					.isAfterOrEqualTo(job.runs.get(0).due());
				job.finish.countDown();
				eventually(() -> manager.held("0").isPresent());
				eventually(() -> manager.forService(manager.service() + ".jobs").held("single").isPresent());
				eventually(() -> second.getBean(Jobs.class).status("long").lastSuccess() != null);
				assertThat(job.runs).hasSize(1);
			});
		});
	}

	@Test
	void runThatAShutdownInterruptsIsRepeatedThoughItReturnedNormally() {
		Nightly job = new Nightly();
		ApplicationContextRunner application = this.runner.withBean(Nightly.class, () -> job)
			.withPropertyValues("spring.lifecycle.timeout-per-shutdown-phase=2s");
		application.withPropertyValues("sm.participant.enabled=false").run((observer) -> {
			application.run((first) -> eventually(() -> job.runs.size() == 1));
			application.run((second) -> {
				eventually(() -> job.runs.size() == 2);
				job.finish.countDown();
				eventually(() -> observer.getBean(Jobs.class).status("long").lastSuccess() != null);
			});
		});
		assertThat(job.runs.get(1).due()).isEqualTo(job.runs.get(0).due());
		assertThat(job.runs.get(1).attempt()).isOne();
	}

	@ParameterizedTest
	@EnumSource
	void longRunOutlastsAnOutageButIsRepeatedIfItHasFoundItsShardLost(Question question) {
		LocalCoordinationStore real = LocalCoordinationStore.shared(UUID.randomUUID().toString());
		SwitchableStore store = new SwitchableStore(real);
		Mailings job = new Mailings(question);
		this.runner.withBean(Mailings.class, () -> job)
			.withBean(Addresses.class)
			.withBean(CoordinationStore.class, () -> store)
			.withPropertyValues("sm.coordination.session-ttl=3s")
			.run((context) -> {
				eventually(() -> hasLease(real, "plain") && hasLease(real, "careful"));
				store.cut();
				eventually(() -> context.getBean(ShardManager.class).held().isEmpty());
				job.finish.countDown();
				job.asked.await();
				store.join();
				Jobs jobs = context.getBean(Jobs.class);
				eventually(() -> jobs.status("plain").lastSuccess() != null
						&& jobs.status("careful").lastSuccess() != null);
				assertThat(job.sent).containsOnlyOnce("careful");
				assertThat(job.sent).containsOnlyOnce("plain");
			});
	}

	/** The lease is the last field of a job's line, and 0 if there is none. */
	private static boolean hasLease(CoordinationStore store, String job) {
		return store.list("/sm")
			.toCompletableFuture()
			.join()
			.entries()
			.stream()
			.flatMap((entry) -> entry.value().lines())
			.anyMatch((line) -> line.startsWith(job + " ") && !line.endsWith(" 0"));
	}

	@Test
	void runLastsUntilItsResultIsThereOrItsTimeIsOver() {
		ObservationRegistry observations = ObservationRegistry.create();
		observations.observationConfig().observationHandler((context) -> true);
		this.runner.withBean(Results.class).withBean(ObservationRegistry.class, () -> observations).run((context) -> {
			Results results = context.getBean(Results.class);
			Jobs jobs = context.getBean(Jobs.class);
			eventually(() -> jobs.status("Results.future").running());
			results.future.completeExceptionally(new ArithmeticException());
			eventually(() -> ArithmeticException.class.getName().equals(jobs.status("Results.future").error()));
			eventually(results.cancelled::get);
			assertThat(jobs.status("Results.publisher").error()).isEqualTo(TimeoutException.class.getName());
			eventually(() -> jobs.status("Results.fenced").lastSuccess() != null);
			assertThat(jobs.status("Results.fenced").lastFailure()).isNull();
			assertThat(results.mdc).containsEntry("sm.job", "Results.fenced").containsEntry("sm.shard", "0");
			assertThat(results.observed.getAllKeyValues()).extracting((pair) -> pair.getKey() + "=" + pair.getValue())
				.contains("sm.job=Results.fenced", "shard=0");
		});
	}

	private static void eventually(Callable<Boolean> condition) {
		Awaitility.await().pollInterval(Duration.ofMillis(20)).atMost(Duration.ofSeconds(20)).until(condition);
	}

	static class Nightly {

		final List<JobRun> runs = new CopyOnWriteArrayList<>();

		final CountDownLatch finish = new CountDownLatch(1);

		final AtomicInteger ticks = new AtomicInteger();

		@ShardScheduled(name = "long", fixedDelayString = "1h")
		void work(String id, JobRun run) {
			this.runs.add(run);
			try {
				this.finish.await();
			}
			catch (InterruptedException ex) {
				// swallowed, as much code does
			}
		}

		@ShardScheduled(name = "single", cron = "-")
		void single() {
		}

		@ShardScheduled(fixedDelay = 100)
		void tick(String id) {
			this.ticks.incrementAndGet();
		}

	}

	static class Addresses {

		String of(@ShardKey String name) {
			return name;
		}

	}

	/** How a run finds out that its shard is lost. */
	enum Question {

		MANAGER, ROUTER

	}

	@ShardHandler
	static class Mailings {

		final List<String> sent = new CopyOnWriteArrayList<>();

		final CountDownLatch finish = new CountDownLatch(1);

		final CountDownLatch asked = new CountDownLatch(1);

		private final Question question;

		@Autowired
		ObjectProvider<ShardManager> manager;

		@Autowired
		ObjectProvider<ShardRouter> router;

		@Autowired
		Addresses addresses;

		Mailings(Question question) {
			this.question = question;
		}

		@OnShardAdd
		void add(Shard shard) {
		}

		@OnShardDrop
		void drop(Shard shard) {
			// what the handler finds must repeat no run
			this.sent.add("dropped while held: " + shard.held());
		}

		@ShardScheduled(name = "plain", fixedDelayString = "1h")
		void plain(Shard shard) throws InterruptedException {
			this.finish.await();
			// the only shard is its own, and sm's look at it is not the job's
			this.sent.add(this.addresses.of("plain"));
		}

		@ShardScheduled(name = "careful", fixedDelayString = "1h")
		void careful(Shard shard) throws InterruptedException {
			this.finish.await();
			boolean held = switch (this.question) {
				case MANAGER -> !this.manager.getObject().held().isEmpty();
				case ROUTER -> this.router.getObject().isOwner("key");
			};
			this.asked.countDown();
			if (held) {
				this.sent.add("careful");
			}
		}

	}

	static class Results {

		final CompletableFuture<String> future = new CompletableFuture<>();

		final AtomicBoolean cancelled = new AtomicBoolean();

		private final ObservationRegistry observations;

		volatile Map<String, String> mdc;

		volatile Observation.ContextView observed;

		Results(ObservationRegistry observations) {
			this.observations = observations;
		}

		@ShardScheduled(fixedDelayString = "1h")
		CompletableFuture<String> future() {
			return this.future;
		}

		@ShardScheduled(fixedDelayString = "1h", timeout = 500)
		Mono<Object> publisher() {
			return Mono.never().doOnCancel(() -> this.cancelled.set(true));
		}

		@ShardScheduled(fixedDelayString = "1h")
		void fenced(Shard shard) {
			if (this.mdc == null) {
				this.mdc = MDC.getCopyOfContextMap();
				this.observed = this.observations.getCurrentObservation().getContextView();
				throw new IllegalStateException(new ShardNotHeldException(shard.service(), shard.id(), shard.epoch()));
			}
		}

	}

}
