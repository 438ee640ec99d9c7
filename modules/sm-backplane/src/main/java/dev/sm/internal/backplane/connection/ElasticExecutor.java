package dev.sm.internal.backplane.connection;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;

import dev.sm.internal.concurrent.PooledThreads;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks that are mostly short, but may block. While tasks wait, one more thread is
 * always on its way, so none waits for a blocked one. A thread for each task would start
 * thousands of them when a whole fleet gets a command. Thread-safe.
 */
final class ElasticExecutor implements Executor {

	private final Queue<Runnable> tasks = new ArrayDeque<>();

	private final Executor threads;

	private boolean starting;

	ElasticExecutor(Executor threads) {
		this.threads = threads;
	}

	@Override
	public synchronized void execute(Runnable task) {
		this.tasks.add(task);
		startIfNeeded();
	}

	private void startIfNeeded() {
		if (!this.starting && !this.tasks.isEmpty()) {
			this.threads.execute(this::work);
			this.starting = true;
		}
	}

	private void work() {
		synchronized (this) {
			this.starting = false;
		}
		for (Runnable task = takeNext(); task != null; task = takeNext()) {
			task.run();
			// the next task must find neither the user nor the interrupt of this one
			PooledThreads.clear();
			Thread.interrupted();
		}
	}

	private synchronized @Nullable Runnable takeNext() {
		if (this.tasks.size() > 1) {
			startIfNeeded();
		}
		return this.tasks.poll();
	}

}
