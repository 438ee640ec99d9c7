package dev.sm.internal.state.live;

import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;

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

	private final Map<String, Executor> pools = new ConcurrentHashMap<>();

	/** The tasks of each drop that is waiting. Guarded by this. */
	private final Set<List<Task>> drops = Collections.newSetFromMap(new IdentityHashMap<>());

	/** How many objects of each name the next error has to report. Guarded by this. */
	private final Map<String, Integer> unclosed = new TreeMap<>();

	/**
	 * Runs tasks, and waits for their end, the timeout or an interrupt. Those that have
	 * not ended by then go on.
	 */
	void run(List<Task> tasks, Duration timeout) {
		for (Task task : tasks) {
			task.queued = true;
			this.pools
				.computeIfAbsent(task.name, (name) -> Threads.boundedPool(THREADS, THREADS_PER_NAME, IDLE_TIMEOUT))
				.execute(task);
		}
		long startNanos = System.nanoTime();
		for (Task task : tasks) {
			if (!Futures.await(task, timeout.minusNanos(System.nanoTime() - startNanos))) {
				return;
			}
		}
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
	 */
	void runForDrop(List<Task> tasks, Duration timeout) {
		beginDrop(tasks);
		run(tasks, timeout);
		endDrop(tasks);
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

		private volatile boolean queued;

		/**
		 * @param name the name under which the object was declared
		 */
		Task(String name, Runnable close) {
			super(close, true);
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
