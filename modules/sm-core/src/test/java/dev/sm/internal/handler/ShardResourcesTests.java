package dev.sm.internal.handler;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.ownership.ShardCallback;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.start.StartFailureException;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.beans.factory.InitializingBean;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** Tests of what an add method returns. */
class ShardResourcesTests {

	private static final Shard SHARD = TestShard.held("7");

	private final List<String> events = new ArrayList<>();

	private final AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(Handler.class);

	private final ShardCallback callback = ShardHandlers.of(this.context.getBeanFactory(), "orders")
		.callbacks()
		.get("orders");

	@AfterEach
	void close() {
		this.context.close();
	}

	@Test
	void resourceStartsWithoutAnInterruptThatItsAddHasIgnored() throws Exception {
		Thread.currentThread().interrupt();
		add(SHARD, new Container("a"));
		assertThat(Thread.interrupted()).isFalse();
		this.callback.drop(SHARD);
		assertThat(this.events).containsExactly("init a", "start a", "stop a", "close a");
	}

	@Test
	void allAreClosedIfOneFailsWithAnError() {
		assertThatExceptionOfType(LinkageError.class)
			.isThrownBy(() -> add(SHARD, new Container("a"), new Container("cannot start"), new Container("c")));
		assertThat(this.events).containsExactly("init a", "start a", "init cannot start", "start cannot start",
				"close c", "close cannot start", "stop a", "close a");
	}

	@Test
	void resourceThatCannotStopIsClosedWithAllOthers() throws Exception {
		add(SHARD, new Container("a"), new Container("cannot stop"));
		this.callback.drop(SHARD);
		assertThat(this.events).endsWith("stop cannot stop", "close cannot stop", "stop a", "close a");
	}

	@Test
	void singletonBeanIsOnlyStartedAndStopped() throws Exception {
		this.context.registerBean(Container.class, () -> new Container("a"));
		add(SHARD, this.context.getBean(Container.class));
		this.callback.drop(SHARD);
		assertThat(this.events).containsExactly("init a", "start a", "stop a");
	}

	@Test
	void dropWaitsUntilAContainerHasProcessedItsLastMessage() throws Exception {
		BusyContainer container = new BusyContainer("a");
		add(SHARD, container);
		FutureTask<Void> drop = dropOf(SHARD);
		try {
			startAndAwaitBlocked(drop);
			assertThat(drop).isNotDone();
		}
		finally {
			container.lastMessage.complete(null);
		}
		drop.get(10, TimeUnit.SECONDS);
		assertThat(this.events).endsWith("stop a", "close a");
	}

	@Test
	void dropThatIsInterruptedClosesABusyContainerAndKeepsTheInterrupt() throws Exception {
		add(SHARD, new BusyContainer("a"));
		Thread.currentThread().interrupt();
		this.callback.drop(SHARD);
		assertThat(Thread.interrupted()).isTrue();
		assertThat(this.events).endsWith("close a");
	}

	@Test
	void resourceOfAShardThatWasLostDuringItsAddIsClosedAndNeverStarted() throws Exception {
		Shard lost = TestShard.lost("7");
		add(lost, new Container("a"));
		assertThat(this.events).containsExactly("close a");
		this.callback.drop(lost);
		assertThat(this.events).containsExactly("close a");
	}

	@Test
	void resourceThatRunsAlreadyIsNotStartedAgain() throws Exception {
		Container container = new Container("a");
		container.start();
		add(SHARD, container);
		assertThat(this.events).containsExactly("start a");
	}

	static Stream<Executor> executors() {
		ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
		scheduler.initialize();
		return Stream.of(Executors.newSingleThreadExecutor(), springExecutor(1), scheduler);
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("executors")
	void dropInterruptsTheTaskOfAnExecutorAndThenWaitsForIt(Executor executor) throws Exception {
		CountDownLatch started = new CountDownLatch(1);
		CountDownLatch interrupted = new CountDownLatch(1);
		CompletableFuture<Void> cleanup = new CompletableFuture<>();
		Runnable task = () -> {
			try {
				started.countDown();
				cleanup.get();
			}
			catch (InterruptedException | ExecutionException ex) {
				interrupted.countDown();
				cleanup.join();
			}
		};
		if (executor instanceof TaskScheduler scheduler) {
			scheduler.scheduleWithFixedDelay(task, Duration.ofDays(1));
		}
		else {
			executor.execute(task);
		}
		FutureTask<Void> drop = dropOf(SHARD);
		Thread thread = new Thread(drop);
		try {
			add(SHARD, executor);
			started.await();
			thread.start();
			assertThat(interrupted.await(10, TimeUnit.SECONDS)).isTrue();
			await().until(() -> drop.isDone() || thread.getState() == Thread.State.TIMED_WAITING
					|| thread.getState() == Thread.State.WAITING);
			assertThat(drop).isNotDone();
		}
		finally {
			cleanup.complete(null);
		}
		drop.get(10, TimeUnit.SECONDS);
	}

	static Stream<Executor> singleThreads() {
		return Stream.of(Executors.newSingleThreadExecutor(), springExecutor(1));
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("singleThreads")
	void dropRunsTheQueuedTasksOfAnExecutorInTheirOrder(Executor executor) throws Exception {
		occupyAThread(executor);
		executor.execute(() -> this.events.add("first"));
		executor.execute(() -> {
			throw new IllegalStateException("one task fails");
		});
		executor.execute(() -> this.events.add("last"));
		add(SHARD, executor);
		this.callback.drop(SHARD);
		assertThat(this.events).containsExactly("first", "last");
	}

	static Stream<Executor> pairsOfThreads() {
		return Stream.of(Executors.newFixedThreadPool(2), springExecutor(2));
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("pairsOfThreads")
	void queuedTasksRunOnAsManyThreadsAsTheirExecutorHad(Executor executor) throws Exception {
		occupyAThread(executor);
		occupyAThread(executor);
		CyclicBarrier bothRun = new CyclicBarrier(2);
		FutureTask<Integer> first = new FutureTask<>(() -> bothRun.await(10, TimeUnit.SECONDS));
		FutureTask<Integer> second = new FutureTask<>(() -> bothRun.await(10, TimeUnit.SECONDS));
		executor.execute(first);
		executor.execute(second);
		add(SHARD, executor);
		this.callback.drop(SHARD);
		assertThat(List.of(first, second)).extracting(Future::state).containsOnly(Future.State.SUCCESS);
	}

	@Test
	void handlerTimeoutInterruptsAQueuedTaskAndCancelsTheRest() throws Exception {
		ExecutorService executor = busyExecutor();
		Thread dropping = Thread.currentThread();
		Future<?> endless = executor.submit(() -> {
			dropping.interrupt();
			return new CompletableFuture<>().get();
		});
		Future<?> late = executor.submit(() -> this.events.add("late"));
		add(SHARD, executor);
		this.callback.drop(SHARD);
		assertThat(Thread.interrupted()).isTrue();
		assertThat(late).isCancelled();
		assertThatExceptionOfType(ExecutionException.class).isThrownBy(() -> endless.get(10, TimeUnit.SECONDS))
			.withCauseInstanceOf(InterruptedException.class);
	}

	@Test
	void noQueuedTaskBeginsAfterTheHandlerTimeoutEvenIfTheExecutorEndsAtOnce() throws Exception {
		AtomicInteger threads = new AtomicInteger();
		ThreadFactory counting = (task) -> new Thread(task, "worker-" + threads.incrementAndGet());
		ExecutorService executor = new ThreadPoolExecutor(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(),
				counting) {

			@Override
			public List<Runnable> shutdownNow() {
				List<Runnable> queued = super.shutdownNow();
				while (!isTerminated()) {
					Thread.onSpinWait();
				}
				return queued;
			}

		};
		occupyAThread(executor);
		Future<?> late = executor.submit(() -> this.events.add("late"));
		add(SHARD, executor);
		Thread.currentThread().interrupt();
		this.callback.drop(SHARD);
		assertThat(Thread.interrupted()).isTrue();
		assertThat(threads).hasValue(1);
		assertThat(late).isCancelled();
	}

	@Test
	void executorOfSpringIsDestroyedEvenIfItsTaskOutlastsTheHandlerTimeout() throws Exception {
		CompletableFuture<Boolean> destroyedWithInterrupt = new CompletableFuture<>();
		ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor() {

			@Override
			public void destroy() {
				destroyedWithInterrupt.complete(Thread.currentThread().isInterrupted());
				super.destroy();
			}

		};
		executor.initialize();
		CompletableFuture<Void> release = new CompletableFuture<>();
		executor.execute(release::join);
		add(SHARD, executor);
		try {
			Thread.currentThread().interrupt();
			this.callback.drop(SHARD);
			assertThat(Thread.interrupted()).isTrue();
		}
		finally {
			release.complete(null);
		}
		// Without the interrupt, destroy() could wait for its own termination timeout.
		assertThat(destroyedWithInterrupt).isCompletedWithValue(true);
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("singleThreads")
	void runningTaskHasASecondBeforeItIsInterrupted(Executor executor) throws Exception {
		occupyAThreadUntilReleased(executor);
		add(SHARD, executor);
		long start = System.nanoTime();
		this.callback.drop(SHARD);
		// A slow machine can only lengthen this time.
		assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
	}

	@Test
	void queuedTasksDoNotRunBesideTheNextOwner() throws Exception {
		LosableShard shard = new LosableShard("7", 1);
		ExecutorService executor = busyExecutor();
		executor.execute(shard::lose);
		Future<?> late = executor.submit(() -> this.events.add("late"));
		add(shard, executor);
		this.callback.drop(shard);
		assertThat(late).isCancelled();
		assertThat(this.events).isEmpty();
	}

	static Stream<Executor> poolsThatRunTheirOwnQueue() {
		ThreadPoolTaskExecutor waiting = springExecutor(2);
		waiting.setWaitForTasksToCompleteOnShutdown(true);
		return Stream.of(Executors.newWorkStealingPool(2), waiting);
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("poolsThatRunTheirOwnQueue")
	void queuedTaskRunsWhileARunningOneWaitsForIt(Executor executor) throws Exception {
		CountDownLatch first = occupyAThreadUntilReleased(executor);
		CountDownLatch second = occupyAThreadUntilReleased(executor);
		executor.execute(first::countDown);
		add(SHARD, executor);
		FutureTask<Void> drop = dropOf(SHARD);
		startAndAwaitBlocked(drop);
		await().during(Duration.ofMillis(1500)).until(() -> !drop.isDone());
		second.countDown();
		drop.get(10, TimeUnit.SECONDS);
		assertThat(first.getCount()).isZero();
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("poolsThatRunTheirOwnQueue")
	void poolIsInterruptedWhenTheShardIsLost(Executor executor) throws Exception {
		LosableShard shard = new LosableShard("7", 1);
		assertQueueIsAbandoned(executor, shard, (_) -> shard.expireUnnoticed());
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("poolsThatRunTheirOwnQueue")
	void poolIsInterruptedAtTheHandlerTimeout(Executor executor) throws Exception {
		assertQueueIsAbandoned(executor, SHARD, (dropping) -> {
			dropping.interrupt();
			await().until(() -> !dropping.isAlive());
		});
	}

	private void assertQueueIsAbandoned(Executor executor, Shard shard, Consumer<Thread> cause) throws Exception {
		List<CountDownLatch> running = List.of(occupyAThreadUntilReleased(executor),
				occupyAThreadUntilReleased(executor));
		executor.execute(() -> this.events.add("late"));
		add(shard, executor);
		FutureTask<Void> drop = dropOf(shard);
		Thread dropping = startAndAwaitBlocked(drop);
		try {
			cause.accept(dropping);
			drop.get(10, TimeUnit.SECONDS);
			await().until(() -> hasTerminated(executor));
		}
		finally {
			running.forEach(CountDownLatch::countDown);
		}
		assertThat(this.events).isEmpty();
	}

	private static boolean hasTerminated(Executor executor) {
		return (executor instanceof ForkJoinPool pool) ? pool.isTerminated()
				: ((ThreadPoolTaskExecutor) executor).getThreadPoolExecutor().isTerminated();
	}

	private static Thread startAndAwaitBlocked(FutureTask<Void> drop) {
		Thread thread = new Thread(drop);
		thread.start();
		await().until(() -> drop.isDone() || thread.getState() == Thread.State.TIMED_WAITING
				|| thread.getState() == Thread.State.WAITING);
		return thread;
	}

	private static CountDownLatch occupyAThreadUntilReleased(Executor executor) throws InterruptedException {
		CountDownLatch started = new CountDownLatch(1);
		CountDownLatch release = new CountDownLatch(1);
		executor.execute(new FutureTask<>(() -> {
			started.countDown();
			return release.await(1, TimeUnit.MINUTES);
		}));
		started.await();
		return release;
	}

	/** Returns an executor whose only thread waits for an interrupt. */
	private static ExecutorService busyExecutor() {
		ExecutorService executor = Executors.newSingleThreadExecutor();
		occupyAThread(executor);
		return executor;
	}

	private static void occupyAThread(Executor executor) {
		executor.execute(new FutureTask<>(() -> new CompletableFuture<>().get()));
	}

	private static ThreadPoolTaskExecutor springExecutor(int threads) {
		ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();
		executor.setCorePoolSize(threads);
		executor.initialize();
		return executor;
	}

	static Stream<ScheduledExecutorService> schedulers() {
		return Stream.of(Executors.newSingleThreadScheduledExecutor(), new ForkJoinPool(1));
	}

	@ParameterizedTest(autoCloseArguments = false)
	@MethodSource("schedulers")
	void dropCancelsTheDelayedTaskOfAnExecutor(ScheduledExecutorService executor) throws Exception {
		Future<?> tomorrow = executor.schedule(() -> "late", 1, TimeUnit.DAYS);
		add(SHARD, executor);
		FutureTask<Void> drop = dropOf(SHARD);
		startAndAwaitBlocked(drop);
		drop.get(10, TimeUnit.SECONDS);
		assertThat(tomorrow).isCancelled();
		assertThat(executor.isTerminated()).isTrue();
	}

	@Test
	void addFailsIfItReturnsSomethingThatNoDropCouldStop() {
		assertThatExceptionOfType(IllegalStateException.class).isThrownBy(() -> add(SHARD, new Object()))
			.withMessageContaining("can be stopped or closed");
	}

	@Test
	void addFailsIfItsCollectionHasAnExecutorWhoseTasksCouldContinue() {
		SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor();
		assertThatExceptionOfType(IllegalStateException.class).isThrownBy(() -> add(SHARD, executor))
			.withMessageContaining("must not return a SimpleAsyncTaskExecutor");
		assertThat(executor.isActive()).isFalse();
	}

	@ParameterizedTest
	@ValueSource(classes = { SimpleExecutorHandler.class, SimpleSchedulerHandler.class })
	void executorWhoseTasksCouldContinueFailsTheStartup(Class<?> handler) {
		try (var untracked = new AnnotationConfigApplicationContext(handler)) {
			assertThatExceptionOfType(StartFailureException.class)
				.isThrownBy(() -> ShardHandlers.of(untracked.getBeanFactory(), "orders"))
				.withMessageContaining("must not return a SimpleAsyncTaskExecutor");
		}
	}

	private FutureTask<Void> dropOf(Shard shard) {
		return new FutureTask<>(() -> {
			this.callback.drop(shard);
			return null;
		});
	}

	private void add(Shard shard, Object... resources) throws Exception {
		this.context.getBean(Handler.class).next = List.of(resources);
		this.callback.add(shard);
	}

	@ShardHandler
	static class Handler {

		private List<Object> next = List.of();

		@OnShardAdd
		List<Object> add(long id) {
			assertThat(id).isEqualTo(7);
			return this.next;
		}

	}

	@ShardHandler
	static class SimpleSchedulerHandler {

		@OnShardAdd
		SimpleAsyncTaskScheduler add() {
			return new SimpleAsyncTaskScheduler();
		}

	}

	@ShardHandler
	static class SimpleExecutorHandler {

		@OnShardAdd
		SimpleAsyncTaskExecutor add() {
			return new SimpleAsyncTaskExecutor();
		}

	}

	/** Like a JMS listener container, which receives nothing unless it is initialized. */
	class Container implements Lifecycle, InitializingBean, AutoCloseable {

		private final String name;

		private boolean running;

		Container(String name) {
			this.name = name;
		}

		@Override
		public void afterPropertiesSet() {
			note("init");
		}

		@Override
		public void start() {
			note("start");
			this.running = true;
		}

		@Override
		public void stop() {
			note("stop");
			this.running = false;
		}

		@Override
		public boolean isRunning() {
			return this.running;
		}

		@Override
		public void close() {
			note("close");
		}

		private void note(String event) {
			ShardResourcesTests.this.events.add(event + " " + this.name);
			if (this.name.equals("cannot " + event)) {
				throw new LinkageError(this.name);
			}
		}

	}

	/** A container that stops in the background, after its last message. */
	final class BusyContainer extends Container implements SmartLifecycle {

		private final CompletableFuture<Void> lastMessage = new CompletableFuture<>();

		BusyContainer(String name) {
			super(name);
		}

		@Override
		public void stop(Runnable stopped) {
			this.lastMessage.thenRun(this::stop).thenRun(stopped);
		}

	}

}
