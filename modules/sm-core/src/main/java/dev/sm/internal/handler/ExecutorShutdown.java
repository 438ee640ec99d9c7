package dev.sm.internal.handler;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Delayed;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import dev.sm.handler.ShardHandler;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.shard.Shard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.DirectFieldAccessor;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;

/**
 * Ends an executor whose shard leaves. The executor first gets time to complete its
 * tasks. Those that are still running are then interrupted, because they may be endless
 * loops. Those that are still queued run for as long as the shard is held, because their
 * work would otherwise be lost. The handler timeout ends each wait with an interrupt.
 */
final class ExecutorShutdown {

	/** Long enough for an ordinary task, and short enough to wait for at each handoff. */
	private static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

	private static final Duration UNTIL_HANDLER_TIMEOUT = ChronoUnit.FOREVER.getDuration();

	private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

	private static final Logger logger = LoggerFactory.getLogger(ShardHandler.class);

	private ExecutorShutdown() {
	}

	/**
	 * An executor's own {@code close()} interrupts nothing, and waits for delayed tasks.
	 */
	static void shutDown(ExecutorService executor, Shard shard) throws InterruptedException {
		if (executor instanceof ForkJoinPool pool) {
			shutDownForkJoinPool(pool, shard);
		}
		else {
			shutDown(executor, shard, GRACE_PERIOD);
		}
	}

	/**
	 * Ends the pool of one of Spring's executors, whose {@code destroy()} would discard
	 * the queued tasks, and would not wait for the running ones.
	 */
	static void shutDown(ExecutorConfigurationSupport executor, ExecutorService pool, Shard shard)
			throws InterruptedException {
		// Spring has no getter for this setting.
		Object waits = new DirectFieldAccessor(executor).getPropertyValue("waitForTasksToCompleteOnShutdown");
		shutDown(pool, shard, Boolean.TRUE.equals(waits) ? UNTIL_HANDLER_TIMEOUT : GRACE_PERIOD);
	}

	static void shutDown(ExecutorService executor, Shard shard, Duration gracePeriod) throws InterruptedException {
		if (executor instanceof ScheduledThreadPoolExecutor scheduler) {
			scheduler.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
		}
		executor.shutdown();
		awaitWhileHeld(executor, shard, gracePeriod);
		List<Runnable> queued = executor.shutdownNow();
		if (executor instanceof ScheduledExecutorService) {
			// The tasks of a scheduler refuse to run once it has stopped.
			cancel(queued);
			warnOfCancelledTasks(queued.stream().filter(ExecutorShutdown::isDue).count(), shard);
			await(executor);
		}
		else {
			finish(executor, queued, shard);
		}
	}

	private static boolean isDue(Runnable task) {
		return task instanceof Delayed delayed && delayed.getDelay(TimeUnit.NANOSECONDS) <= 0;
	}

	/**
	 * This pool is interrupted last, because its {@code shutdownNow()} cancels the queued
	 * tasks instead of returning them.
	 */
	private static void shutDownForkJoinPool(ForkJoinPool pool, Shard shard) throws InterruptedException {
		pool.cancelDelayedTasksOnShutdown();
		pool.shutdown();
		awaitWhileHeld(pool, shard, UNTIL_HANDLER_TIMEOUT);
		long left = pool.getQueuedSubmissionCount() + pool.getQueuedTaskCount();
		pool.shutdownNow();
		warnOfCancelledTasks(left, shard);
		await(pool);
	}

	/** Returns early if the shard is lost, or on an interrupt, which stays set. */
	private static void awaitWhileHeld(ExecutorService pool, Shard shard, Duration timeout) {
		long start = System.nanoTime();
		while (!pool.isTerminated() && ManagedShard.of(shard).isValid() && !Thread.currentThread().isInterrupted()
				&& Duration.ofNanos(System.nanoTime() - start).compareTo(timeout) < 0) {
			Threads.awaitTermination(pool, POLL_INTERVAL);
		}
	}

	private static void await(ExecutorService executor) throws InterruptedException {
		executor.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
	}

	private static void finish(ExecutorService executor, List<Runnable> queued, Shard shard)
			throws InterruptedException {
		BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>(queued);
		ExecutorService successor = successorOf(executor);
		try {
			await(executor);
			// Waiting for an executor that has already ended does not notice an
			// interrupt.
			if (!Thread.currentThread().isInterrupted()) {
				queued.forEach((_) -> successor.execute(() -> runNext(waiting, shard)));
			}
			successor.shutdown();
			await(successor);
		}
		finally {
			List<Runnable> left = new ArrayList<>();
			waiting.drainTo(left);
			successor.shutdownNow();
			cancel(left);
			warnOfCancelledTasks(left.size(), shard);
		}
	}

	private static void warnOfCancelledTasks(long count, Shard shard) {
		if (count > 0) {
			logger.warn("{} queued tasks of the executor of shard '{}' were cancelled, because they did not begin "
					+ "before the shard left. Use an inbox for work that must not be lost", count, shard.id());
		}
	}

	/**
	 * Returns a pool with as many threads as the executor has had. With more, tasks could
	 * lose their order, and with fewer, a backlog could outlast the handler timeout.
	 */
	private static ExecutorService successorOf(ExecutorService executor) {
		if (executor instanceof ThreadPoolExecutor pool) {
			return Threads.boundedPool(pool.getThreadFactory(), Math.max(pool.getLargestPoolSize(), 1),
					Threads.IDLE_TIMEOUT);
		}
		return Threads.boundedPool(Threads.named("sm-queued-task"), 1, Threads.IDLE_TIMEOUT);
	}

	private static void runNext(BlockingQueue<Runnable> waiting, Shard shard) {
		Runnable task = ManagedShard.of(shard).isValid() ? waiting.poll() : null;
		if (task == null) {
			return;
		}
		try {
			task.run();
		}
		catch (RuntimeException ex) {
			logger.warn("A queued task of the executor of shard '{}' has failed", shard.id(), ex);
		}
	}

	private static void cancel(List<Runnable> tasks) {
		for (Runnable task : tasks) {
			if (task instanceof Future<?> future) {
				future.cancel(false);
			}
		}
	}

}
