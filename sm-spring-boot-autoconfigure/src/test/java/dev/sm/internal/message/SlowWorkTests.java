package dev.sm.internal.message;

import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import javax.sql.DataSource;

import dev.sm.fixture.DatabaseBeans;
import dev.sm.internal.call.Instances;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.job.JobRun;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Work that hangs until the test lets it go, beside other work of the same shard. */
@Tag("full")
@ExtendWith(OutputCaptureExtension.class)
class SlowWorkTests {

	private final Instances instances = new Instances();

	private final String database = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";

	private final Office owner = start("a");

	@AfterEach
	void close() {
		this.owner.released.complete(true);
		this.instances.close();
	}

	@Test
	void shardThatWaitsForAListenerGoesOnServing(CapturedOutput output) {
		this.owner.mails.send("first", "hangs");
		await().until(() -> this.owner.hanging.get() == 1);
		Office next = moveWaitsFor("inbox 'mails'", output);
		this.owner.mails.send("successor", "waits for the next owner");
		assertOtherWorkGoesOn();
		this.owner.released.complete(true);
		await().until(() -> next.mailAttempts.size() == 1);
		assertThat(this.owner.mailAttempts).containsExactly(1);
	}

	@Test
	void shardThatWaitsForAJobGoesOnServing(CapturedOutput output) {
		this.owner.billingHangs = true;
		await().until(() -> this.owner.hanging.get() == 1);
		Office next = moveWaitsFor("job 'billing'", output);
		assertOtherWorkGoesOn();
		this.owner.released.complete(true);
		await().until(() -> next.ticks.get() > 0);
		assertThat(this.owner.hanging).hasValue(1);
	}

	@Test
	void listenersThatHoldAConnectionLeaveSomeForTheirNestedQueries() {
		IntStream.range(0, 16).forEach((key) -> this.owner.reports.send("key" + key, "hangs in a query"));
		await().during(Duration.ofSeconds(1)).until(() -> this.owner.hanging.get() == 6);
		assertOtherWorkGoesOn();
		this.owner.released.complete(true);
		await().until(() -> this.owner.hanging.get() == 16);
	}

	@Test
	void inboxWithWorkersOfItsOwnTakesNoSharedOnes() {
		IntStream.range(0, 20).forEach((key) -> this.owner.letters.send("key" + key, "hangs"));
		await().until(() -> this.owner.hanging.get() == 16);
		assertOtherWorkGoesOn();
	}

	@Test
	void callbacksAfterACommitCanBeginATransaction() {
		IntStream.range(0, 16).forEach((key) -> this.owner.orders.send("key" + key, "is audited"));
		await().until(() -> this.owner.hanging.get() >= 6);
		assertThat(this.owner.hanging).hasValue(6);
		assertOtherWorkGoesOn();
		this.owner.released.complete(true);
		await().until(() -> this.owner.audits.get() == 16);
	}

	@Test
	void shutdownThatWaitsStartsNothingNearItsEnd(CapturedOutput output) {
		this.owner.mails.send("first", "hangs");
		await().until(() -> this.owner.hanging.get() == 1);
		Office next = moveWaitsFor("inbox 'mails'", output);
		ManagedShard shard = ManagedShard.of(this.owner.shards.held().iterator().next());
		CompletableFuture<Void> shutdown = CompletableFuture.runAsync(this.owner.context::close);
		await().atMost(Duration.ofSeconds(30)).until(() -> shard.backgroundWork().admissionDelayNanos("any").isEmpty());
		shutdown.join();
		await().until(() -> next.ticks.get() > 0);
	}

	@Test
	void jobThatOutlastsAShutdownCostsAnotherJobNoRun(CapturedOutput output) {
		this.owner.billingHangs = true;
		await().until(() -> this.owner.hanging.get() == 1 && !this.owner.reminders.isEmpty());
		Office next = moveWaitsFor("job 'billing'", output);
		this.owner.context.close();
		await().atMost(Duration.ofSeconds(30)).until(() -> !next.reminders.isEmpty());
		// the shutdown takes longer than this, and a skipped run would leave that gap
		assertThat(next.reminders.get(0)).isBefore(Collections.max(this.owner.reminders).plusSeconds(4));
	}

	private Office moveWaitsFor(String work, CapturedOutput output) {
		Office next = start("b");
		next.released.complete(true);
		// by then the work counts as long, so the log names it immediately
		int ticks = this.owner.ticks.get();
		await().until(() -> this.owner.ticks.get() > ticks + 10);
		this.owner.shards.drain("a");
		await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
			assertThat(next.shards.describe().shards().get(0).reason()).startsWith("waits for " + work + " on 'a'");
			assertThat(output).contains("the move of shard '0' waits for " + work);
		});
		return next;
	}

	private void assertOtherWorkGoesOn() {
		int ticks = this.owner.ticks.get();
		this.owner.pings.send("first", "message");
		this.owner.pings.schedule("first", "timer", Instant.now().plusMillis(50));
		await().until(() -> this.owner.pingAttempts.size() == 2 && this.owner.ticks.get() > ticks + 2);
		assertThat(this.owner.pingAttempts).containsOnly(1);
	}

	private Office start(String id) {
		return this.instances
			.start(id, List.of(DatabaseBeans.class, Office.class), "database=" + this.database,
					"sm.coordination.type=local", "sm.shards.count=1", "sm.calls.timeout=1s",
					"sm.messages.inboxes.letters.concurrency=16", "spring.lifecycle.timeout-per-shutdown-phase=10s")
			.getBean(Office.class);
	}

	static class Office {

		final CompletableFuture<Boolean> released = new CompletableFuture<>();

		final AtomicInteger hanging = new AtomicInteger();

		final AtomicInteger ticks = new AtomicInteger();

		final List<Integer> mailAttempts = new CopyOnWriteArrayList<>();

		final List<Integer> pingAttempts = new CopyOnWriteArrayList<>();

		/** The due times of the runs of an at-most-once job. */
		final List<Instant> reminders = new CopyOnWriteArrayList<>();

		final ConfigurableApplicationContext context;

		final ShardManager shards;

		final Inbox<String> mails;

		final Inbox<String> pings;

		final Inbox<String> orders;

		final AtomicInteger audits = new AtomicInteger();

		final Inbox<String> reports;

		final Inbox<String> letters;

		volatile boolean billingHangs;

		Office(ConfigurableApplicationContext context, Inboxes inboxes, ShardManager shards,
				PlatformTransactionManager manager, DataSource pool) {
			this.context = context;
			this.shards = shards;
			this.mails = inboxes.atLeastOnce("mails", String.class,
					(mail) -> new TransactionTemplate(manager).executeWithoutResult((status) -> {
						hang();
						this.mailAttempts.add(mail.attempt());
					}));
			this.pings = inboxes.transactional("pings", String.class, (ping) -> this.pingAttempts.add(ping.attempt()));
			this.orders = inboxes.atLeastOnce("orders", String.class, (order) -> auditAfterCommit(manager));
			JdbcTemplate jdbc = new JdbcTemplate(pool);
			this.reports = inboxes.atLeastOnce("reports", String.class,
					(report) -> jdbc.query("select 1", (row, index) -> {
						hang();
						return jdbc.queryForObject("select 2", Integer.class);
					}));
			this.letters = inboxes.atLeastOnce("letters", String.class, (letter) -> hang());
		}

		private void auditAfterCommit(PlatformTransactionManager manager) {
			TransactionTemplate transaction = new TransactionTemplate(manager);
			transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
			TransactionSynchronization audit = new TransactionSynchronization() {

				@Override
				public void afterCompletion(int status) {
					hang();
					transaction.executeWithoutResult((inner) -> Office.this.audits.incrementAndGet());
				}

			};
			transaction
				.executeWithoutResult((status) -> TransactionSynchronizationManager.registerSynchronization(audit));
		}

		@ShardScheduled(name = "billing", fixedDelay = 100)
		void bill(Shard shard) {
			if (this.billingHangs) {
				hang();
			}
		}

		@ShardScheduled(fixedDelay = 100)
		void tick(Shard shard) {
			this.ticks.incrementAndGet();
		}

		@ShardScheduled(cron = "* * * * * *", missed = ShardScheduled.Missed.SKIP)
		void remind(Shard shard, JobRun run) {
			this.reminders.add(run.due());
		}

		private void hang() {
			this.hanging.incrementAndGet();
			this.released.join();
		}

	}

}
