package dev.sm.internal.state;

import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.PooledThreads;
import dev.sm.internal.concurrent.Threads;

/**
 * Runs the tasks that close live objects. A thread for each would be too many for a
 * million objects, and a few tasks that hang would block a fixed pool. So it begins with
 * a few threads, and adds one whenever all of them are stuck.
 */
final class CloseTasks {

	private static final ThreadFactory THREADS = Threads.numbered("sm-close");

	private static final int INITIAL_THREADS = 4;

	/** The threads count as stuck if no task ends for this long. */
	private static final Duration STUCK_AFTER = Duration.ofMillis(5);

	private static final Duration BEGIN_TIMEOUT = Duration.ofSeconds(5);

	/** Short, because in a handoff all keys of the shard wait for a task that hangs. */
	private static final Duration END_TIMEOUT = Duration.ofSeconds(2);

	private final Queue<Runnable> queue;

	private final AtomicInteger unfinished;

	private final CompletableFuture<Boolean> allBegun = new CompletableFuture<>();

	private final CompletableFuture<Boolean> allEnded = new CompletableFuture<>();

	private CloseTasks(List<Runnable> tasks) {
		this.queue = new ConcurrentLinkedQueue<>(tasks);
		this.unfinished = new AtomicInteger(tasks.size());
	}

	/** Runs tasks, and returns whether all have ended in time. The others go on. */
	static boolean run(List<Runnable> tasks) {
		if (tasks.isEmpty()) {
			return true;
		}
		CloseTasks run = new CloseTasks(tasks);
		THREADS.newThread(run::addThreads).start();
		return Futures.await(run.allBegun, BEGIN_TIMEOUT) && Futures.await(run.allEnded, END_TIMEOUT);
	}

	private void addThreads() {
		int before = 0;
		for (int round = 0; !this.queue.isEmpty(); round++) {
			if (round < INITIAL_THREADS || this.unfinished.get() == before) {
				THREADS.newThread(this::work).start();
			}
			before = this.unfinished.get();
			Futures.await(this.allEnded, STUCK_AFTER);
		}
		this.allBegun.complete(true);
	}

	private void work() {
		for (Runnable task = this.queue.poll(); task != null; task = this.queue.poll()) {
			task.run();
			// The next task must not inherit what the application has left behind.
			PooledThreads.clear();
			Thread.interrupted();
			if (this.unfinished.decrementAndGet() == 0) {
				this.allEnded.complete(true);
			}
		}
	}

}
