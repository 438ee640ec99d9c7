package dev.sm.internal.state;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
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
import java.util.function.Predicate;
import java.util.stream.Collectors;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.PooledThreads;
import dev.sm.internal.concurrent.Threads;
import dev.sm.shard.Shard;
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

	/** How often a waiting drop checks for a deadlock. */
	private static final Duration DEADLOCK_CHECK_INTERVAL = Duration.ofMillis(100);

	private final Map<String, Executor> pools = new ConcurrentHashMap<>();

	/** The tasks that have a thread of their pool. */
	private final Set<Task> running = ConcurrentHashMap.newKeySet();

	/**
	 * Completes when the tasks of all drops that returned early have ended or timed out.
	 * Guarded by this.
	 */
	private CompletableFuture<?> lateDrops = CompletableFuture.completedFuture(true);

	/** The tasks of each shard whose drop has not returned yet. Guarded by this. */
	private final Map<Shard, List<Task>> waitingShards = new HashMap<>();

	/**
	 * The tasks of each drop that is waiting, or has returned early. Guarded by this.
	 */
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
		long startNanos = System.nanoTime();
		return tasks.stream()
			.allMatch((task) -> Futures.await(task, timeout.minusNanos(System.nanoTime() - startNanos)));
	}

	/**
	 * Runs a task on a new thread, so that a caller does not wait for the closes of other
	 * keys. Returns whether it has ended in time.
	 */
	boolean runOnNewThread(Task task, Duration timeout) {
		THREADS.newThread(task).start();
		return Futures.await(task, timeout);
	}

	/**
	 * Like {@link #run}, but reports the tasks that have not ended. Drops that overlap
	 * share one error, or a stop would log one for each shard.
	 * <p>
	 * It returns early only in a deadlock, as when the closes of two shards call each
	 * other, because the remaining tasks can then no longer write their state. They have
	 * the rest of the time to end before they are reported.
	 */
	void runForDrop(Shard shard, List<Task> tasks, Duration timeout) {
		long deadlineNanos = System.nanoTime() + timeout.toNanos();
		beginDrop(shard, tasks);
		start(tasks);
		while (!await(tasks, Collections.min(List.of(DEADLOCK_CHECK_INTERVAL, timeUntil(deadlineNanos))))
				&& !timeUntil(deadlineNanos).isNegative() && !Thread.currentThread().isInterrupted()) {
			if (releaseIfDeadlocked(shard)) {
				endDropLater(tasks, deadlineNanos);
				return;
			}
		}
		stopWaiting(shard);
		endDrop(tasks);
	}

	private static Duration timeUntil(long deadlineNanos) {
		return Duration.ofNanos(deadlineNanos - System.nanoTime());
	}

	/**
	 * Releases all waiting drops if they are deadlocked, and returns whether the drop of
	 * the given shard has been released, by this thread or another one.
	 */
	private synchronized boolean releaseIfDeadlocked(Shard shard) {
		if (isDeadlocked()) {
			this.waitingShards.clear();
		}
		return !this.waitingShards.containsKey(shard);
	}

	/**
	 * Whether no waiting drop can end by itself. That is so if each unfinished task waits
	 * for the shard of a waiting drop, or is queued in a pool whose threads all do. A
	 * task that waits for any other shard continues when that shard has an owner.
	 */
	private boolean isDeadlocked() {
		Set<Shard> shards = this.waitingShards.keySet();
		Map<String, Long> blockedThreads = this.running.stream()
			.filter((task) -> task.waitsForAny.test(shards))
			.collect(Collectors.groupingBy((task) -> task.name, Collectors.counting()));
		Predicate<Task> blocked = (task) -> blockedThreads.getOrDefault(task.name, 0L) == THREADS_PER_NAME
				|| task.waitsForAny.test(shards);
		return this.waitingShards.values().stream().allMatch((tasks) -> {
			List<Task> unfinished = tasks.stream().filter((task) -> !task.isDone()).toList();
			return !unfinished.isEmpty() && unfinished.stream().allMatch(blocked);
		});
	}

	private synchronized void endDropLater(List<Task> tasks, long deadlineNanos) {
		CompletableFuture<?> ended = CompletableFuture.runAsync(() -> {
			await(tasks, timeUntil(deadlineNanos));
			endDrop(tasks);
		}, (wait) -> THREADS.newThread(wait).start());
		this.lateDrops = CompletableFuture.allOf(this.lateDrops, ended);
	}

	/** Waits for the tasks that drops have left behind because of a deadlock. */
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

	private synchronized void beginDrop(Shard shard, List<Task> tasks) {
		this.waitingShards.put(shard, tasks);
		this.drops.add(tasks);
	}

	private synchronized void stopWaiting(Shard shard) {
		this.waitingShards.remove(shard);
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

		private final Predicate<Set<Shard>> waitsForAny;

		private volatile boolean queued;

		/**
		 * @param name the name under which the object was declared
		 * @param waitsForAny whether the close waits for one of the given shards to get
		 * an owner
		 */
		Task(String name, Runnable close, Predicate<Set<Shard>> waitsForAny) {
			super(close, true);
			this.waitsForAny = waitsForAny;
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
