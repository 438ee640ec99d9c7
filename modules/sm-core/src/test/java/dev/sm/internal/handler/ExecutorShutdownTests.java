package dev.sm.internal.handler;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import dev.sm.internal.ownership.TestShard;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Tests of the grace period that an executor gets before it is interrupted. */
@Timeout(30)
class ExecutorShutdownTests {

	private static final Shard SHARD = TestShard.held("7");

	private static final Duration LONG_GRACE_PERIOD = Duration.ofDays(1);

	static Stream<ExecutorService> executors() {
		return Stream.of(Executors.newFixedThreadPool(1), Executors.newSingleThreadScheduledExecutor(),
				Executors.unconfigurableExecutorService(new ForkJoinPool(1)));
	}

	@ParameterizedTest
	@MethodSource("executors")
	void runningAndQueuedTasksComplete(ExecutorService executor) throws Exception {
		CountDownLatch release = new CountDownLatch(1);
		Future<?> running = executor.submit(() -> release.await(1, TimeUnit.MINUTES));
		Future<?> queued = executor.submit(() -> "done");
		FutureTask<Void> shutdown = new FutureTask<>(() -> {
			ExecutorShutdown.shutDown(executor, SHARD, LONG_GRACE_PERIOD);
			return null;
		});
		Thread thread = new Thread(shutdown);
		thread.start();
		await().until(() -> shutdown.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
		release.countDown();
		shutdown.get();
		assertThat(List.of(running, queued)).extracting(Future::state).containsOnly(Future.State.SUCCESS);
	}

	@Test
	void delayedTaskIsNotAwaited() throws Exception {
		ScheduledExecutorService scheduler = Executors.newScheduledThreadPool(1);
		Future<?> later = scheduler.schedule(() -> "late", 1, TimeUnit.HOURS);
		ExecutorShutdown.shutDown(scheduler, SHARD, LONG_GRACE_PERIOD);
		assertThat(later).isCancelled();
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void dueTaskThatIsCancelledIsReported(CapturedOutput output) throws Exception {
		ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
		CountDownLatch started = new CountDownLatch(1);
		scheduler.execute(new FutureTask<>(() -> {
			started.countDown();
			return new CompletableFuture<>().get();
		}));
		started.await();
		List<Future<?>> queued = List.of(scheduler.submit(() -> "due"),
				scheduler.schedule(() -> "late", 1, TimeUnit.HOURS));
		ExecutorShutdown.shutDown(scheduler, SHARD, Duration.ZERO);
		assertThat(queued).allMatch(Future::isCancelled);
		assertThat(output).contains("1 queued tasks of the executor of shard '7' were cancelled");
	}

}
