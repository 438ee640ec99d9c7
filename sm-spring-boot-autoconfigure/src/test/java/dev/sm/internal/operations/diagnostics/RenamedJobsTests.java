package dev.sm.internal.operations.diagnostics;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Transaction;
import dev.sm.fixture.DatabaseBeans;
import dev.sm.internal.call.Instances;
import dev.sm.internal.coordination.local.LocalCoordinationStore;
import dev.sm.internal.coordination.session.BlockingStore;
import dev.sm.internal.job.JobRuntime;
import dev.sm.internal.ownership.runtime.ShardingRuntime;
import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.shard.Shard;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

import static dev.sm.internal.operations.diagnostics.RenamesTests.assertRejected;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.awaitility.Awaitility.await;

/** Releases of an application that has only jobs. */
class RenamedJobsTests {

	private final Instances instances = new Instances();

	private final String database = "database=jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";

	@AfterEach
	void close() {
		this.instances.close();
	}

	@Test
	void renamedMethodIsRejectedUntilItKeepsItsName() {
		run(Billing.class);
		assertRejected(() -> run(Invoices.class)).contains("job 'Invoices.send'", "name = \"Billing.bill\"");
		assertRejected(() -> run(Invoices.class)).contains("'Billing.bill'");
		run(Invoices.class, "job=Billing.bill");
	}

	@Test
	void renamedJobForEachShardIsRejectedIfTheFormerReleaseHasRecordedNoNames() {
		run(Polls.class, "job=poll").getBean(CoordinationStore.class)
			.commit(Transaction.builder().delete(this.instances.prefix + "/job-names/shop").build())
			.toCompletableFuture()
			.join();
		assertRejected(() -> run(Polls.class, "job=fetch")).contains("'poll'");
	}

	@Test
	void jobWithAnotherScheduleMayReplaceOneThatIsNeitherPausedNorDue() {
		run(Billing.class).close();
		try (ConfigurableApplicationContext next = run(Invoices.class, "delay=2d")) {
			next.getBean(Jobs.class).pause("Invoices.send");
		}
		assertRejected(() -> run(Invoices.class, "job=reports", "delay=3d")).contains("'Invoices.send'");
	}

	@Test
	void jobThatHasMissedARunIsNotReplaced() {
		run(Billing.class, "days-ago=2").close();
		assertRejected(() -> run(Invoices.class, "delay=2d")).contains("'Billing.bill'");
	}

	@Test
	void jobIsReplacedOnPurposeAndRolledBack() {
		run(Billing.class).close();
		run(Invoices.class, "sm.removed-names=Billing.bill").close();
		run(Billing.class).close();
		assertThat(run(Invoices.class).isRunning()).isTrue();
	}

	@Test
	void otherProfileMayHaveOtherJobs() {
		run(Billing.class);
		assertThat(run(Invoices.class, "spring.profiles.active=worker").isRunning()).isTrue();
	}

	@Test
	void renamedApplicationIsRejectedButASecondOneStarts() {
		run(Billing.class);
		assertRejected(() -> run(Billing.class, "spring.application.name=webshop")).contains("'sm.service=shop'");
		run(Billing.class, "spring.application.name=webshop", "sm.service=shop");
		run(Invoices.class, "spring.application.name=games");
		run(Billing.class, "spring.application.name=outlet", "sm.service=outlet");
	}

	@Test
	void secondApplicationWithOnlyASharedJobLearnsWhichJobItIsAndWhatToSet() {
		run(Billing.class);
		assertRejected(() -> run(Billing.class, "spring.application.name=outlet")).contains("[Billing.bill]",
				"shared module", "set both 'spring.application.name' and 'sm.service' to 'outlet'");
	}

	@Test
	void twoFirstStartsDoNotTakeEachOtherForARenamedApplication() {
		ConfigurableApplicationContext context = run(Billing.class);
		Consumer<CoordinationStore> start = (store) -> new Renames(context.getBean(ShardingRuntime.class),
				BlockingStore.of(store, Duration.ofSeconds(30), IllegalStateException::new), "shop", true, Set.of(),
				false, Set.of())
			.check(null, context.getBean(JobRuntime.class).methods());
		try (CoordinationStore empty = LocalCoordinationStore.shared(UUID.randomUUID().toString())) {
			AtomicBoolean overtaken = new AtomicBoolean();
			ProxyFactory slow = new ProxyFactory(CoordinationStore.class, (MethodInterceptor) (call) -> {
				CompletionStage<?> response = (CompletionStage<?>) call.getMethod().invoke(empty, call.getArguments());
				response.toCompletableFuture().join();
				// The other instance starts right after this one's first read.
				if (overtaken.compareAndSet(false, true)) {
					start.accept(empty);
				}
				return response;
			});
			assertThatNoException().isThrownBy(() -> start.accept((CoordinationStore) slow.getProxy()));
			assertThat(overtaken).isTrue();
		}
	}

	/** Starts an instance, and waits until the store has the progress of its job. */
	private ConfigurableApplicationContext run(Class<?> bean, String... properties) {
		ConfigurableApplicationContext context = this.instances.start(UUID.randomUUID().toString(),
				List.of(bean, Time.class, DatabaseBeans.class),
				Stream.concat(Stream.of("sm.coordination.type=jdbc", this.database), Stream.of(properties))
					.toArray(String[]::new));
		String job = context.getBean(Jobs.class).status().get(0).job();
		await().atMost(Duration.ofSeconds(30))
			.until(() -> context.getBean(CoordinationStore.class)
				.list(this.instances.prefix)
				.toCompletableFuture()
				.join()
				.entries()
				.stream()
				.anyMatch((entry) -> entry.key().contains(".progress/log/") && entry.value().contains("\n" + job)));
		return context;
	}

	static class Time {

		@Bean
		Clock clock(@Value("${days-ago:0}") int days) {
			return Clock.offset(Clock.systemUTC(), Duration.ofDays(-days));
		}

	}

	static class Billing {

		@ShardScheduled(fixedDelayString = "1d", initialDelayString = "1d")
		void bill() {
		}

	}

	static class Invoices {

		@ShardScheduled(name = "${job:}", fixedDelayString = "${delay:1d}", initialDelayString = "1d")
		void send() {
		}

	}

	static class Polls {

		@ShardScheduled(name = "${job}", fixedDelayString = "1d", initialDelayString = "1d")
		void poll(Shard shard) {
		}

	}

}
