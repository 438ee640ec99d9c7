package dev.sm.internal.state;

import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.PooledThreads;
import dev.sm.internal.concurrent.Threads;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the tasks that close live objects, and reports those that a drop has left behind.
 * No task is ever interrupted. The objects of each name have their own pool of threads,
 * so that uploads which hang do not keep carts from closing. Thread-safe.
 */
final class CloseTasks {

	static final int THREADS_PER_NAME = 64;

	private static final Logger logger = LoggerFactory.getLogger(CloseTasks.class);

	private static final ThreadFactory THREADS = Threads.numbered("sm-close");

	/** Idle threads end after this time, so the pools need no shutdown. */
	private static final Duration IDLE_TIMEOUT = Duration.ofMillis(100);

	/** How often a drop looks whether its remaining tasks are blocked. */
	private static final Duration BLOCKED_CHECK_INTERVAL = Duration.ofMillis(100);

	private final Map<String, Executor> pools = new ConcurrentHashMap<>();

	/** The tasks that have a thread of their pool. */
	private final Set<Task> running = ConcurrentHashMap.newKeySet();

	/**
	 * Completes when the tasks of all drops that returned early have ended or timed out.
	 * Guarded by this.
	 */
	private CompletableFuture<?> lateDrops = CompletableFuture.completedFuture(true);

	/** The tasks of each drop that is waiting. Guarded by this. */
	private final Set<List<Task>> drops = Collections.newSetFromMap(new IdentityHashMap<>());

	/** How many objects of each name the next error has to report. Guarded by this. */
	private final Map<String, Integer> unclosed = new TreeMap<>();

	/**
	 * Runs tasks, and waits for their end, the timeout or an interrupt. Those that have
	 * not ended by then go on.
	 */
	void run(List<Task> tasks, Duration timeout) {
		start(tasks);
		await(tasks, timeout);
	}

	private void start(List<Task> tasks) {
		for (Task task : tasks) {
			task.queued = true;
			this.pools
				.computeIfAbsent(task.name, (name) -> Threads.boundedPool(THREADS, THREADS_PER_NAME, IDLE_TIMEOUT))
				.execute(() -> runInPool(task));
		}
	}

	private void runInPool(Task task) {
		this.running.add(task);
		task.run();
		this.running.remove(task);
	}

	/** Returns whether all tasks have ended before the timeout or an interrupt. */
	private static boolean await(List<Task> tasks, Duration timeout) {
		long begin = System.nanoTime();
		return tasks.stream().allMatch((task) -> Futures.await(task, timeout.minusNanos(System.nanoTime() - begin)));
	}

	/**
	 * Runs a task on a new thread, so that a caller does not wait for the closes of other
	 * keys. Returns whether it has ended in time.
	 */
	boolean runAtOnce(Task task, Duration timeout) {
		THREADS.newThread(task).start();
		return Futures.await(task, timeout);
	}

	/**
	 * Like {@link #run}, but reports the tasks that have not ended. Drops that overlap
	 * share one error, or a stop would log one for each shard.
	 * <p>
	 * It returns early if all remaining tasks wait for shards without an owner. Two
	 * shards whose closes call each other would otherwise wait until the timeout. The
	 * tasks then have the rest of the time to end before they are reported.
	 */
	void runForDrop(List<Task> tasks, Duration timeout) {
		long deadlineNanos = System.nanoTime() + timeout.toNanos();
		beginDrop(tasks);
		start(tasks);
		while (!await(tasks, Collections.min(List.of(BLOCKED_CHECK_INTERVAL, timeUntil(deadlineNanos))))
				&& !timeUntil(deadlineNanos).isNegative() && !Thread.currentThread().isInterrupted()) {
			if (areBlocked(tasks)) {
				endDropLater(tasks, deadlineNanos);
				return;
			}
		}
		endDrop(tasks);
	}

	private static Duration timeUntil(long deadlineNanos) {
		return Duration.ofNanos(deadlineNanos - System.nanoTime());
	}

	/**
	 * Whether each task has ended, waits for a shard without an owner, or is queued in a
	 * pool whose threads all do.
	 */
	private boolean areBlocked(List<Task> tasks) {
		Map<String, Long> blockedThreads = this.running.stream()
			.filter((task) -> task.blocked.getAsBoolean())
			.collect(Collectors.groupingBy((task) -> task.name, Collectors.counting()));
		return tasks.stream()
			.allMatch((task) -> task.isDone() || task.blocked.getAsBoolean()
					|| blockedThreads.getOrDefault(task.name, 0L) == THREADS_PER_NAME);
	}

	private synchronized void endDropLater(List<Task> tasks, long deadlineNanos) {
		CompletableFuture<?> ended = CompletableFuture.runAsync(() -> {
			await(tasks, timeUntil(deadlineNanos));
			endDrop(tasks);
		}, (wait) -> THREADS.newThread(wait).start());
		this.lateDrops = CompletableFuture.allOf(this.lateDrops, ended);
	}

	/** Waits for the tasks that drops have left behind because they were blocked. */
	void awaitLateDrops(Duration timeout) {
		Futures.await(lateDrops(), timeout);
	}

	private synchronized CompletableFuture<?> lateDrops() {
		return this.lateDrops;
	}

	/** Reports the tasks that drops are still waiting for. */
	synchronized void reportWaitingDrops() {
		List.copyOf(this.drops).forEach(this::endDrop);
	}

	private synchronized void beginDrop(List<Task> tasks) {
		this.drops.add(tasks);
	}

	private synchronized void endDrop(List<Task> tasks) {
		if (this.drops.remove(tasks)) {
			tasks.stream()
				.filter((task) -> !task.isDone())
				.forEach((task) -> this.unclosed.merge(task.name, 1, Integer::sum));
		}
		if (this.drops.isEmpty() && !this.unclosed.isEmpty()) {
			logger.error("{} live objects of {} were not closed before their shards left this instance. Make close() "
					+ "shorter, or raise 'sm.shards.handler-timeout' and 'spring.lifecycle.timeout-per-shutdown-phase'",
					this.unclosed.values().stream().mapToInt(Integer::intValue).sum(),
					List.copyOf(this.unclosed.keySet()));
			this.unclosed.clear();
		}
	}

	/** The close of one object. It runs only once, however often it is started. */
	static final class Task extends FutureTask<Boolean> {

		private final String name;

		private final BooleanSupplier blocked;

		private volatile boolean queued;

		/**
		 * @param name the name under which the object was declared
		 * @param blocked whether the close waits for a shard without an owner
		 */
		Task(String name, Runnable close, BooleanSupplier blocked) {
			super(close, true);
			this.blocked = blocked;
			this.name = name;
		}

		boolean isQueued() {
			return this.queued;
		}

		@Override
		public void run() {
			super.run();
			// The next task must not inherit what the application has left behind.
			PooledThreads.clear();
		}

	}

}
