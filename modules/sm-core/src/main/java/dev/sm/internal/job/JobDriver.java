package dev.sm.internal.job;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Transaction;
import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.coordination.session.StoreCache;
import dev.sm.internal.job.machine.Job;
import dev.sm.internal.job.machine.JobActions;
import dev.sm.internal.job.machine.JobStateMachine;
import dev.sm.internal.job.machine.Run;
import dev.sm.internal.job.machine.Time;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.ShardLifecycleInterceptor;
import dev.sm.shard.Shard;
import io.micrometer.observation.ObservationRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Connects the {@link JobStateMachine} of one service to clocks, threads and the
 * coordination store. The machine has no thread of its own: each thread with an event
 * runs it, under a lock. So a thread that has finished a run can go on with the next one
 * without waking another. Thread-safe.
 */
final class JobDriver implements ShardLifecycleInterceptor {

	private static final Logger logger = LoggerFactory.getLogger(JobDriver.class);

	/**
	 * How often an idle machine is woken, so that it notices a jump of the wall clock.
	 */
	private static final long CLOCK_CHECK_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

	/**
	 * How long a drop waits for interrupted runs before it checks again whether the shard
	 * is still held.
	 */
	private static final Duration DROP_WAIT = Duration.ofSeconds(1);

	private final ThrottledLogger failures = new ThrottledLogger(logger, Duration.ofMinutes(1));

	private final String root;

	private final CoordinationStore store;

	private final BackgroundScheduler scheduler;

	private final Clock wallClock;

	private final Supplier<@Nullable Map<String, Long>> shardEpochs;

	private final Map<String, JobRunner> runners = new HashMap<>();

	private final ShardSchedules schedules;

	private final StoreCache cache;

	private final CompletableFuture<Boolean> loaded = new CompletableFuture<>();

	private final LongAdder ignoredInterrupts = new LongAdder();

	private final ReentrantLock lock = new ReentrantLock();

	private final JobStateMachine machine;

	/** What the machine has asked for under the lock, to be done after its release. */
	private final List<Runnable> deferredActions = new ArrayList<>();

	private final List<Run> runsToStart = new ArrayList<>();

	/** The monotonic time of the earliest pending timer, or {@link Time#NEVER_NANOS}. */
	private long tickAtNanos = Time.NEVER_NANOS;

	private volatile boolean closed;

	JobDriver(String root, String participant, List<JobMethod> methods, ObservationRegistry observations,
			CoordinationStore store, BackgroundScheduler scheduler, Clock wallClock, Duration maxHandoffTime,
			Supplier<@Nullable Map<String, Long>> shardEpochs) {
		this.root = root;
		this.store = store;
		this.scheduler = scheduler;
		this.wallClock = wallClock;
		this.shardEpochs = shardEpochs;
		methods
			.forEach((method) -> this.runners.put(method.job().id(), new JobRunner(method, observations, scheduler)));
		this.machine = new JobStateMachine(root, UUID.randomUUID().toString(), participant,
				methods.stream().map(JobMethod::job).toList(), maxHandoffTime, new Actions());
		this.schedules = new ShardSchedules(methods, scheduler,
				(shard, schedules) -> dispatch((machine) -> machine.reschedule(shard, schedules)));
		this.cache = new StoreCache(store, root, (task) -> scheduler.later(0, task),
				(task) -> scheduler.later(CLOCK_CHECK_INTERVAL_NANOS, task), this::onSnapshot);
	}

	void start() {
		this.scheduler.later(0, this.cache::read);
	}

	private void onSnapshot(StoreCache cache) {
		dispatch((machine) -> machine.onSnapshot(cache.below(this.root), cache.revision()));
		this.loaded.complete(true);
	}

	/** Waits until the progress has been read once. */
	boolean awaitLoaded(Duration timeout) {
		return Futures.await(this.loaded, timeout);
	}

	/**
	 * Starts a shard's jobs after the handler has added the shard, and stops them before
	 * the handler drops it.
	 */
	@Override
	public void intercept(Event event, Shard shard, Call call) throws Exception {
		switch (event) {
			case ADD -> {
				long ownedAtNanos = this.scheduler.nanoTime();
				call.proceed();
				add(shard, ownedAtNanos);
			}
			case DROP -> {
				drop(shard);
				call.proceed();
			}
			case PREPARE, DISCARD -> call.proceed();
		}
	}

	private void add(Shard shard, long ownedAtNanos) {
		this.schedules.add(shard,
				(same, schedules) -> dispatch((machine) -> machine.add(shard, ownedAtNanos, schedules)));
		// The runs are interrupted immediately, because their drop may have to wait for a
		// thread.
		ManagedShard.of(shard)
			.lost()
			.thenRun(() -> this.scheduler.later(0, () -> dispatch(JobStateMachine::checkRuns)));
	}

	@Override
	public CompletableFuture<Boolean> quiesce(Shard shard) {
		CompletableFuture<Boolean> drained = ManagedShard.of(shard).backgroundWork().drain();
		if (drained.isDone()) {
			return stopJobs(shard);
		}
		// The drain may end inside a step of the machine, which must not be entered
		// twice.
		return drained.thenComposeAsync((done) -> stopJobs(shard), (task) -> this.scheduler.later(0, task));
	}

	private CompletableFuture<Boolean> stopJobs(Shard shard) {
		CompletableFuture<Boolean> quiet = new CompletableFuture<>();
		dispatch((machine) -> machine.quiesce(shard, () -> this.deferredActions.add(() -> quiet.complete(true))));
		return quiet;
	}

	/**
	 * Interrupts the runs of a shard, except those that go on under a lease, and waits
	 * for them to end. It waits for as long as the shard is held, because no other
	 * instance can run its jobs until then. Once the shard is lost, it waits at most
	 * {@link #DROP_WAIT}.
	 */
	private void drop(Shard shard) {
		this.schedules.remove(shard);
		CompletableFuture<Boolean> quiet = stopJobs(shard);
		AtomicBoolean waiting = new AtomicBoolean();
		dispatch((machine) -> waiting.set(machine.interruptRuns(shard)));
		ManagedShard managed = ManagedShard.of(shard);
		if (!waiting.get() && managed.isValid() && managed.backgroundWork().oldest() != null) {
			// A listener has outlasted the shutdown, so the progress is stored only now.
			// Without it, the next owner would assume a crash, and skip at-most-once
			// runs.
			Futures.await(quiet, DROP_WAIT);
		}
		while (waiting.get() && !Futures.await(quiet, DROP_WAIT)) {
			waiting.set(managed.isValid() && !this.closed && !Thread.currentThread().isInterrupted());
		}
		dispatch((machine) -> machine.drop(shard));
	}

	CompletableFuture<Boolean> whenOrphansEnded() {
		CompletableFuture<Boolean> ended = new CompletableFuture<>();
		dispatch((machine) -> machine.whenOrphansEnded(() -> this.deferredActions.add(() -> ended.complete(true))));
		return ended;
	}

	<T> T read(Function<JobStateMachine, T> query) {
		List<T> result = new ArrayList<>(1);
		dispatch((machine) -> result.add(query.apply(machine)));
		return result.get(0);
	}

	/** Passes an event to the machine, and starts the resulting runs on other threads. */
	void dispatch(Consumer<JobStateMachine> event) {
		runMachine(event).forEach(this::launch);
	}

	/** Runs the machine, and returns the runs that the caller must start. */
	private List<Run> runMachine(Consumer<JobStateMachine> event) {
		List<Runnable> deferredActions;
		List<Run> runsToStart;
		this.lock.lock();
		try {
			long wakeUpAtNanos = Time.NEVER_NANOS;
			try {
				wakeUpAtNanos = this.machine.on(new Time(this.scheduler.nanoTime(), this.wallClock.instant()),
						() -> event.accept(this.machine));
			}
			finally {
				setTimer(wakeUpAtNanos);
			}
			deferredActions = List.copyOf(this.deferredActions);
			runsToStart = List.copyOf(this.runsToStart);
			this.deferredActions.clear();
			this.runsToStart.clear();
		}
		finally {
			this.lock.unlock();
		}
		deferredActions.forEach(Runnable::run);
		return runsToStart;
	}

	private void setTimer(long wakeUpAtNanos) {
		long nowNanos = this.scheduler.nanoTime();
		boolean needsChecks = this.scheduler.isClockSettable() || this.machine.hasRuns();
		long nextTickAtNanos = Math.min(wakeUpAtNanos,
				needsChecks ? nowNanos + CLOCK_CHECK_INTERVAL_NANOS : Time.NEVER_NANOS);
		if (nextTickAtNanos < this.tickAtNanos && !this.closed) {
			this.tickAtNanos = nextTickAtNanos;
			this.scheduler.later(Math.max(nextTickAtNanos - nowNanos, 0), () -> dispatch((machine) -> {
				if (this.tickAtNanos == nextTickAtNanos) {
					this.tickAtNanos = Time.NEVER_NANOS;
					machine.checkRuns();
				}
			}));
		}
	}

	private void launch(Run first) {
		this.scheduler.execute(() -> {
			for (Run run = first; run != null;) {
				run = execute(run);
			}
		});
	}

	/**
	 * Executes a run, and reports its end to the machine.
	 * @return a run that this thread must execute next, or {@code null}
	 */
	private @Nullable Run execute(Run run) {
		JobRunner.Result result = runner(run.job()).execute(run);
		List<Run> next = runMachine((machine) -> machine.finished(run, result.error(), result.held()));
		for (int i = 1; i < next.size(); i++) {
			launch(next.get(i));
		}
		return next.isEmpty() ? null : next.get(0);
	}

	private JobRunner runner(Job job) {
		return Objects.requireNonNull(this.runners.get(job.id()));
	}

	String root() {
		return this.root;
	}

	long ignoredInterrupts() {
		return this.ignoredInterrupts.sum();
	}

	void close() {
		this.closed = true;
		this.runners.values().forEach(JobRunner::logSummary);
		this.scheduler.later(0, this.cache::stop);
	}

	/** Collects what the machine asks for, to carry it out after the lock is released. */
	private final class Actions implements JobActions {

		@Override
		public void start(Run run) {
			JobDriver.this.runsToStart.add(run);
		}

		@Override
		public void interrupt(Run run) {
			JobDriver.this.deferredActions.add(() -> runner(run.job()).interrupt(run));
		}

		@Override
		public void ignoredInterrupt(Run run) {
			JobDriver.this.ignoredInterrupts.increment();
			JobDriver.this.deferredActions.add(() -> runner(run.job()).logIgnoredInterrupt(run));
		}

		@Override
		public void gaveUp(Job job, Shard shard) {
			JobDriver.this.deferredActions.add(() -> runner(job).logGivenUp(shard));
		}

		/**
		 * Commits on another thread, because the caller's may be interrupted, or inside a
		 * transaction of the application that the store must not join.
		 */
		@Override
		public void commit(Transaction transaction, LongConsumer done) {
			BackgroundScheduler scheduler = JobDriver.this.scheduler;
			scheduler.later(0, () -> Futures.send(() -> JobDriver.this.store.commit(transaction))
				.whenComplete((result, error) -> scheduler.later(0, () -> {
					if (error != null && !JobDriver.this.closed) {
						JobDriver.this.failures.atLevel(Level.WARN, "commit")
							.log("The progress of jobs could not be stored. Retrying: {}", Futures.reason(error));
					}
					dispatch((machine) -> done.accept((error == null && result.applied()) ? result.revision() : 0));
				})));
		}

		@Override
		public @Nullable Map<String, Long> shardEpochs() {
			return JobDriver.this.shardEpochs.get();
		}

	}

}
