package dev.sm.internal.handler;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import dev.sm.handler.ShardHandler;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.shard.Shard;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.beans.DirectFieldAccessor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

/**
 * Ends an executor whose shard leaves. Its running tasks are interrupted, because they
 * may be endless loops. Its queued tasks run for as long as the shard is held, because
 * their work would otherwise be lost. The handler timeout ends each wait with an
 * interrupt.
 */
final class ExecutorShutdown {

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
			return;
		}
		List<Runnable> queued = executor.shutdownNow();
		if (executor instanceof ScheduledExecutorService) {
			cancel(queued);
			await(executor);
		}
		else {
			finish(executor, queued, shard);
		}
	}

	/**
	 * This pool is interrupted last, because its {@code shutdownNow()} cancels the queued
	 * tasks instead of returning them.
	 */
	private static void shutDownForkJoinPool(ForkJoinPool pool, Shard shard) throws InterruptedException {
		pool.cancelDelayedTasksOnShutdown();
		pool.shutdown();
		awaitWhileHeld(pool, shard);
		long left = pool.getQueuedSubmissionCount() + pool.getQueuedTaskCount();
		pool.shutdownNow();
		warnOfCancelledTasks(left, shard);
		await(pool);
	}

	/** Takes the queued tasks first, because {@code destroy()} would discard them. */
	static void destroy(ThreadPoolTaskExecutor executor, Shard shard) throws InterruptedException {
		ThreadPoolExecutor pool = executor.getThreadPoolExecutor();
		pool.shutdown();
		if (waitsForTasks(executor)) {
			// Its running tasks are not interrupted, and may depend on queued ones.
			awaitWhileHeld(pool, shard);
		}
		List<Runnable> queued = new ArrayList<>();
		pool.getQueue().drainTo(queued);
		executor.destroy();
		finish(pool, queued, shard);
	}

	/** Spring has no getter for this setting. */
	private static boolean waitsForTasks(ThreadPoolTaskExecutor executor) {
		Object waits = new DirectFieldAccessor(executor).getPropertyValue("waitForTasksToCompleteOnShutdown");
		return Boolean.TRUE.equals(waits);
	}

	/** Returns early if the shard is lost, or on an interrupt, which stays set. */
	private static void awaitWhileHeld(ExecutorService pool, Shard shard) {
		while (!pool.isTerminated() && ManagedShard.of(shard).isValid() && !Thread.currentThread().isInterrupted()) {
			Threads.awaitTermination(pool, POLL_INTERVAL);
		}
	}

	static void await(ExecutorService executor) throws InterruptedException {
		executor.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
	}

	private static void finish(ExecutorService executor, List<Runnable> queued, Shard shard)
			throws InterruptedException {
		BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>(queued);
		ExecutorService successor = successorOf(executor);
		try {
			await(executor);
			queued.forEach((_) -> successor.execute(() -> runNext(waiting, shard)));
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
			logger.warn("{} queued tasks of the executor of shard '{}' have not run, because the shard was lost "
					+ "or 'sm.shards.handler-timeout' has passed", count, shard.id());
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
