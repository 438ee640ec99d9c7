package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;

import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Scheduler with real time: one thread waits, and each running task has another. None
 * starts before it is needed.
 */
public final class ThreadScheduler implements BackgroundScheduler, AutoCloseable {

	private final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(ThreadScheduler.class));

	private final long originNanos = System.nanoTime();

	private final EventLoop timer;

	private final ThreadPoolExecutor workers;

	/**
	 * @param virtual whether tasks get virtual threads
	 * @param classLoader the context class loader of the tasks
	 */
	public ThreadScheduler(String name, boolean virtual, @Nullable ClassLoader classLoader) {
		ThreadFactory threads = virtual
				? Thread.ofVirtual().name(name + "-", 0).inheritInheritableThreadLocals(false).factory()
				: Threads.numbered(name);
		this.timer = new EventLoop(name + "-timer");
		this.workers = Threads.cachedPool((task) -> {
			Thread thread = threads.newThread(task);
			thread.setContextClassLoader(classLoader);
			return thread;
		}, virtual ? Duration.ZERO : Threads.IDLE_TIMEOUT);
		this.workers.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
	}

	@Override
	public long nanoTime() {
		return System.nanoTime() - this.originNanos;
	}

	@Override
	public void repeat(Duration interval, Runnable task) {
		repeatAfter(interval.toNanos(), interval.toNanos(), task);
	}

	/** Not at a fixed rate, which would make up for all runs that an outage has cost. */
	private void repeatAfter(long delayNanos, long intervalNanos, Runnable task) {
		later(delayNanos, () -> execute(() -> {
			long startedAtNanos = nanoTime();
			run(task);
			repeatAfter(intervalNanos - (nanoTime() - startedAtNanos), intervalNanos, task);
		}));
	}

	@Override
	public void later(long nanos, Runnable task) {
		if (nanos == 0) {
			// also runs if the timer is closed next
			this.timer.execute(task);
		}
		else {
			this.timer.later(nanos, task);
		}
	}

	@Override
	public void execute(Runnable task) {
		this.workers.execute(() -> run(task));
	}

	private void run(Runnable task) {
		try {
			task.run();
		}
		catch (RuntimeException | Error ex) {
			this.logger.failed("A background task", ex);
		}
		PooledThreads.clear();
	}

	@Override
	public void close() {
		this.timer.close();
		this.workers.shutdownNow();
	}

}
