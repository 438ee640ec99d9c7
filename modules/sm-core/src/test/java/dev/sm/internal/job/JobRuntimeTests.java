package dev.sm.internal.job;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

import dev.sm.coordination.CommitResult;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Session;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.Watch;
import dev.sm.coordination.WatchEvent;
import dev.sm.coordination.WatchListener;
import dev.sm.fixture.SwitchableStore;
import dev.sm.internal.concurrent.ManualScheduler;
import dev.sm.internal.job.machine.Job;
import dev.sm.internal.job.machine.Run;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.simulation.SimulatedStore;
import dev.sm.internal.simulation.SimulationTimeline;
import dev.sm.internal.simulation.TestSettings;
import dev.sm.job.JobRun;
import dev.sm.job.ShardScheduled;
import dev.sm.job.ShardScheduled.Missed;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;

import org.springframework.beans.factory.support.DefaultListableBeanFactory;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * A job from its annotation to the call of its method. Time is virtual, and runs execute
 * on the test's thread. So a run lasts while its method lets time pass.
 */
@Timeout(60)
class JobRuntimeTests {

	/** Enough for the writes that precede a run or a handoff. */
	private static final Duration MOMENT = ofMillis(200);

	/** A run of this length has a lease, and goes on without its shard. */
	private static final Duration LONG_RUN = ofSeconds(2);

	/** Enough for any repeat or retry, and far less than the job's period. */
	private static final Duration A_WHILE = ofSeconds(10);

	private static final Duration PATIENCE = ofSeconds(20);

	private final ManualScheduler scheduler = new ManualScheduler();

	private final SwitchableStore store = new SwitchableStore(
			new DirectStore(new SimulatedStore(new SimulationTimeline(0, false), 1)));

	private final Reports job = new Reports();

	private final LosableShard shard = new LosableShard("shop", "a", 1);

	private final List<String> events = new CopyOnWriteArrayList<>();

	private final JobRuntime runtime = new JobRuntime(this.store, TestSettings.participant("/sm", "p1"), this.scheduler,
			(service) -> Optional.empty(), true);

	private ShardCallback callback;

	@BeforeEach
	void addTheShard() throws Exception {
		InstantSource wall = () -> Instant.parse("2026-01-01T00:00:00Z").plusNanos(this.scheduler.nanoTime());
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		beans.registerSingleton("reports", this.job);
		beans.registerSingleton("clock", wall.withZone(ZoneOffset.UTC));
		this.runtime.find(List.of(beans), "shop");
		this.runtime.start();
		this.callback = this.runtime.callback("shop", new ShardCallback() {
			@Override
			public void drop(Shard shard) {
				JobRuntimeTests.this.events.add("dropped");
			}
		});
		this.callback.add(this.shard);
	}

	@AfterEach
	void close() {
		this.runtime.close();
	}

	@Test
	void lossOfTheShardInterruptsTheThreadOfARunImmediately() {
		duringTheFirstRun((run) -> {
			this.shard.lose();
			pass(Duration.ZERO);
			assertThat(Thread.currentThread().isInterrupted()).isTrue();
		});
		assertThat(Thread.interrupted()).as("interrupt that is left for the next run").isFalse();
	}

	@Test
	void methodIsNotCalledIfTheShardIsLostBeforeItsThreadStarts() {
		this.scheduler.beforeExecute(this.shard::lose);
		pass(A_WHILE);
		assertThat(this.job.attempts).isEmpty();
	}

	@Test
	void methodIsNotCalledIfItsRunIsInterruptedBeforeItsThreadStarts() {
		this.scheduler.beforeExecute(() -> pass(ofMinutes(Reports.TIMEOUT_MINUTES)));
		pass(MOMENT);
		assertThat(this.job.attempts).isEmpty();
	}

	@Test
	void runThatIsOlderThanALeaseOutlastsTheLossOfItsShardAndIsNotRepeated() throws Exception {
		duringTheFirstRun((run) -> {
			pass(Run.LEASE_DURATION.plus(A_WHILE));
			this.shard.lose();
			pass(A_WHILE);
		});
		regainTheShard();
		assertThat(this.job.attempts).containsExactly(1);
	}

	@Test
	void shortRunThatReturnsBeforeTheLossIsSignalledIsRepeated() throws Exception {
		duringTheFirstRun((run) -> this.shard.lose());
		regainTheShard();
		assertThat(this.job.attempts).containsExactly(1, 2);
	}

	@Test
	void longRunThatHasFoundItsShardLostIsRepeated() throws Exception {
		assertRepeatedAfterAsking(Shard::held);
	}

	@Test
	void longRunThatHasFoundItsShardLostOnAnotherThreadIsRepeated() throws Exception {
		assertRepeatedAfterAsking((own) -> CompletableFuture.supplyAsync(own::held).join());
	}

	@Test
	void longRunThatHasFoundTheShardOfTheHandlerLostIsRepeated() throws Exception {
		assertRepeatedAfterAsking((own) -> this.shard.held());
	}

	@Test
	void runWhoseFutureFailsIsRetriedAsOftenAsItsAnnotationSays() {
		this.job.result = () -> CompletableFuture.failedFuture(new IOException());
		pass(A_WHILE);
		assertThat(this.job.attempts).containsExactly(1, 2);
	}

	@Test
	void runThatReturnsWithItsThreadInterruptedIsRetried() {
		duringTheFirstRun((run) -> Thread.currentThread().interrupt());
		pass(A_WHILE);
		assertThat(this.job.attempts).containsExactly(1, 2);
	}

	@Test
	void rejectionByTheFenceOfItsShardCountsAsACrashAndUsesNoRetry() {
		rejectEachRun(new ShardNotHeldException("shop", "a", 1));
		assertThat(this.job.attempts).containsExactly(1, 2, 3);
	}

	@ParameterizedTest
	@CsvSource({ "billing, a, 1", "shop, b, 1", "shop, a, 2" })
	void rejectionByTheFenceOfAnotherOwnershipUsesARetry(String service, String id, long epoch) {
		rejectEachRun(new ShardNotHeldException(service, id, epoch));
		assertThat(this.job.attempts).containsExactly(1, 2);
	}

	@Test
	void interruptCancelsTheFutureOfARun() {
		CompletableFuture<Void> work = new CompletableFuture<>();
		this.job.result = () -> work;
		duringTheFirstRun((run) -> {
			this.shard.lose();
			pass(Duration.ZERO);
			assertThat(Thread.currentThread().isInterrupted()).isTrue();
		});
		assertThat(work).isCancelled();
	}

	@Test
	void timeoutCancelsAPublisherThatKeepsItsThreadBusy() {
		this.job.result = () -> Flux.range(1, 2 * Reports.TIMEOUT_MINUTES)
			.doOnNext((minute) -> pass(ofMinutes(1)))
			.doFinally((signal) -> this.events.add(signal.name()));
		pass(MOMENT);
		assertThat(this.events).containsExactly("CANCEL");
	}

	@Test
	void plannedDropWaitsForARunWithoutInterruptingIt() {
		duringTheFirstRun((run) -> {
			this.callback.quiesce(this.shard).thenRun(() -> this.events.add("quiet"));
			pass(A_WHILE);
			this.events.add(Thread.interrupted() ? "interrupted" : "returned");
		});
		pass(MOMENT);
		assertThat(this.events).containsExactly("returned", "quiet");
	}

	@Test
	void plannedDropWaitsUntilTheStoreHasTheProgress() {
		pass(A_WHILE);
		this.store.cut();
		CompletionStage<?> quiet = this.callback.quiesce(this.shard);
		pass(A_WHILE);
		assertThat(quiet).isNotDone();
		this.store.join();
		pass(A_WHILE);
		assertThat(quiet).isDone();
	}

	@Test
	void forcedDropInterruptsARunAndKeepsTheShardUntilItHasReturned() {
		FutureTask<Void> drop = new FutureTask<>(() -> {
			this.callback.drop(this.shard);
			return null;
		});
		Thread dropping = new Thread(drop);
		duringTheFirstRun((run) -> {
			dropping.start();
			assertThatExceptionOfType(InterruptedException.class).isThrownBy(() -> dropping.join(PATIENCE.toMillis()));
			awaitRenewedWait(dropping);
			this.events.add("returned");
		});
		pass(A_WHILE);
		assertThat(drop).succeedsWithin(PATIENCE);
		assertThat(this.events).containsExactly("returned", "dropped");
	}

	@Test
	void shutdownInterruptsARunThatGoesOnWithoutItsShard() {
		duringTheFirstRun((run) -> {
			pass(LONG_RUN);
			this.shard.lose();
			pass(MOMENT);
			this.runtime.stop(Duration.ZERO, () -> assertThat(Thread.interrupted()).isFalse());
			assertThat(Thread.interrupted()).isTrue();
		});
	}

	@Test
	void jobWaitsUntilTheApplicationHasStarted() {
		this.runtime.setStarting(true);
		pass(A_WHILE);
		assertThat(this.job.attempts).isEmpty();
		this.runtime.setStarting(false);
		pass(MOMENT);
		assertThat(this.job.attempts).hasSize(1);
	}

	@Test
	void pausedJobRunsOnlyOnRequest() {
		this.runtime.jobs().pause("report");
		pass(A_WHILE);
		assertThat(this.job.attempts).isEmpty();
		this.runtime.jobs().runNow("report");
		pass(A_WHILE);
		assertThat(this.job.attempts).hasSize(1);
	}

	@Test
	void runLeavesNoClassLoaderToTheNextOneOnItsThread() {
		ClassLoader before = Thread.currentThread().getContextClassLoader();
		duringTheFirstRun((run) -> Thread.currentThread().setContextClassLoader(ClassLoader.getPlatformClassLoader()));
		assertThat(Thread.currentThread().getContextClassLoader()).isSameAs(before);
	}

	@Test
	void fourRunsExecuteConcurrentlyByDefault() throws Exception {
		for (String id : List.of("b", "c", "d", "e", "f")) {
			this.callback.add(TestShard.held(id));
		}
		CompletableFuture<Integer> startedBeforeTheFirstEnd = new CompletableFuture<>();
		this.job.result = () -> {
			pass(MOMENT);
			return startedBeforeTheFirstEnd.complete(this.job.attempts.size());
		};
		pass(A_WHILE);
		assertThat(startedBeforeTheFirstEnd).isCompletedWithValue(4);
		assertThat(this.job.attempts).hasSize(6);
	}

	@Test
	void jobTakesItsSettingsFromItsAnnotationAndItsInstance() {
		DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
		beans.registerSingleton("mails", new Mails());
		boolean enabled = false;
		JobMethod method = new JobMethods(beans).create("shop", ZoneOffset.UTC, enabled).get(0);
		assertThat(method.job()).returns(Missed.SKIP, Job::missed)
			.returns(2, Job::concurrency)
			.returns(enabled, Job::enabled);
		assertThat(method.schedules().of(this.shard).text()).isEqualTo("0 0 3 * * * Europe/Berlin");
	}

	private void assertRepeatedAfterAsking(Predicate<Shard> isHeld) throws Exception {
		duringTheFirstRun((run) -> {
			pass(LONG_RUN);
			this.shard.lose();
			assertThat(isHeld.test(run.shard())).isFalse();
		});
		regainTheShard();
		assertThat(this.job.attempts).containsExactly(1, 2);
	}

	private void rejectEachRun(ShardNotHeldException rejection) {
		this.job.result = () -> {
			throw new IllegalStateException(rejection);
		};
		pass(A_WHILE);
	}

	/** Passes a failed assertion on to the test. sm would only log it. */
	private void duringTheFirstRun(Consumer<JobRun> action) {
		CompletableFuture<Void> done = this.job.firstRun.thenAccept(action);
		pass(MOMENT);
		assertThat(done).isCompleted();
	}

	private void regainTheShard() throws Exception {
		this.callback.drop(this.shard);
		this.callback.add(new LosableShard("shop", "a", 2));
		pass(A_WHILE);
	}

	private void pass(Duration duration) {
		this.scheduler.runFor(duration);
	}

	/** Returns when a timed wait of a thread has run out, and it waits again or ends. */
	private static void awaitRenewedWait(Thread thread) {
		await().until(() -> thread.getState() == Thread.State.TIMED_WAITING || !thread.isAlive());
		long waits = waitsOf(thread);
		await().until(() -> waitsOf(thread) > waits || !thread.isAlive());
	}

	private static long waitsOf(Thread thread) {
		ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId());
		return (info != null) ? info.getWaitedCount() : 0;
	}

	static class Reports {

		static final int TIMEOUT_MINUTES = 2;

		final List<Integer> attempts = new ArrayList<>();

		final CompletableFuture<JobRun> firstRun = new CompletableFuture<>();

		Supplier<Object> result = () -> null;

		@ShardScheduled(name = "report", fixedDelayString = "1h", timeoutString = TIMEOUT_MINUTES + "m", retries = 1)
		Object report(Shard shard, JobRun run) {
			this.attempts.add(run.attempt());
			this.firstRun.complete(run);
			return this.result.get();
		}

	}

	static class Mails {

		@ShardScheduled(cron = "0 0 3 * * *", zone = "Europe/Berlin", missed = Missed.SKIP, concurrency = 2)
		void send(Shard shard) {
		}

	}

	/** Answers and notifies on the caller's thread, so that virtual time can be used. */
	private record DirectStore(SimulatedStore store) implements CoordinationStore {

		@Override
		public CompletionStage<Snapshot> list(String prefix) {
			return CompletableFuture.completedFuture(this.store.list(prefix));
		}

		@Override
		public CompletionStage<CommitResult> commit(Transaction transaction) {
			return CompletableFuture.completedFuture(this.store.commit(transaction));
		}

		@Override
		public Watch watch(String prefix, long afterRevision, WatchListener listener) {
			BiConsumer<List<WatchEvent>, Long> feed = listener::onEvents;
			this.store.listen(feed);
			return () -> this.store.unlisten(feed);
		}

		@Override
		public CompletionStage<Entry> get(String key) {
			throw new UnsupportedOperationException();
		}

		@Override
		public CompletionStage<Session> openSession(Duration ttl) {
			throw new UnsupportedOperationException();
		}

		@Override
		public CompletionStage<Void> endSession(String id) {
			throw new UnsupportedOperationException();
		}

		@Override
		public void close() {
		}

	}

}
