package dev.sm.internal.concurrent;

import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import org.springframework.core.task.SimpleAsyncTaskExecutor;

/**
 * Factory of sm's threads and executors. Unless a method says otherwise, its threads are
 * daemons, which do not keep the JVM alive, and inherit no thread-locals. Whoever creates
 * an executor shuts it down.
 */
public final class Threads {

	/** How long a pool keeps a thread without work. Starting one takes about 0.1 ms. */
	public static final Duration IDLE_TIMEOUT = Duration.ofSeconds(5);

	private Threads() {
	}

	/** Creates a thread, which the caller starts. */
	public static Thread create(String name, Runnable task) {
		// a tenant in an inheritable thread local would choose the database for ever
		Thread thread = new Thread(null, task, name, 0, false);
		thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
		thread.setDaemon(true);
		return thread;
	}

	/**
	 * Creates a thread that inherits the caller's thread-locals, and is a daemon only if
	 * the caller is one.
	 */
	public static Thread createLikeCaller(String name, Runnable task) {
		return new Thread(task, name);
	}

	/** Returns a factory whose threads all have the same name. */
	public static ThreadFactory named(String name) {
		return (task) -> create(name, task);
	}

	/** Returns a factory whose threads are called "name-1", "name-2" and so on. */
	public static ThreadFactory numbered(String name) {
		AtomicLong count = new AtomicLong();
		return (task) -> create(name + "-" + count.incrementAndGet(), task);
	}

	/**
	 * Creates a scheduler with one thread. A cancelled task leaves its queue immediately.
	 */
	public static ScheduledThreadPoolExecutor scheduler(String name) {
		ScheduledThreadPoolExecutor scheduler = new ScheduledThreadPoolExecutor(1, named(name));
		scheduler.setRemoveOnCancelPolicy(true);
		return scheduler;
	}

	/** Creates a pool without a limit, whose threads end when they are idle. */
	public static ExecutorService cachedPool(String name) {
		return cachedPool(named(name), IDLE_TIMEOUT);
	}

	/** Creates a pool without a limit: it starts a thread whenever none is idle. */
	public static ThreadPoolExecutor cachedPool(ThreadFactory threads, Duration idleTimeout) {
		return new ThreadPoolExecutor(0, Integer.MAX_VALUE, idleTimeout.toNanos(), TimeUnit.NANOSECONDS,
				new SynchronousQueue<>(), threads);
	}

	/** Creates a pool of at most {@code size} threads, whose queue has no limit. */
	public static ExecutorService boundedPool(ThreadFactory threads, int size, Duration idleTimeout) {
		return boundedPool(threads, size, idleTimeout, Integer.MAX_VALUE);
	}

	/** Creates a bounded pool that rejects a task if {@code queueSize} others wait. */
	public static ExecutorService boundedPool(ThreadFactory threads, int size, Duration idleTimeout, int queueSize) {
		ThreadPoolExecutor pool = new ThreadPoolExecutor(size, size, idleTimeout.toNanos(), TimeUnit.NANOSECONDS,
				new LinkedBlockingQueue<>(queueSize), threads);
		pool.allowCoreThreadTimeOut(true);
		return pool;
	}

	/**
	 * Creates an executor for the application's code, whose calls may block and must not
	 * wait for each other. Each task gets a new thread, which inherits thread-locals. The
	 * executor needs no shutdown.
	 * @param virtual whether to use virtual threads
	 */
	public static SimpleAsyncTaskExecutor threadPerTask(String namePrefix, boolean virtual) {
		SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor(namePrefix);
		executor.setVirtualThreads(virtual);
		executor.setDaemon(true);
		return executor;
	}

	/**
	 * Waits for an executor that has been shut down. An interrupt ends the wait and stays
	 * set.
	 * @return false if the timeout has passed while tasks were still running
	 */
	public static boolean awaitTermination(ExecutorService executor, Duration timeout) {
		try {
			return executor.awaitTermination(timeout.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return true;
		}
	}

}
