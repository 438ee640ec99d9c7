package dev.sm.internal.job;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.coordination.session.EventLoop;
import org.jspecify.annotations.Nullable;

import org.springframework.core.task.VirtualThreadTaskExecutor;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/**
 * The threads of jobs: one for time, and one for each run in progress. The concurrency of
 * the jobs limits them. None starts before it is needed.
 */
public final class JobThreads implements JobPlatform, AutoCloseable {

	private static final String PREFIX = "sm-job-";

	private final long origin = System.nanoTime();

	private final EventLoop loop = new EventLoop("sm-jobs");

	private final ExecutorService workers;

	/**
	 * Creates the threads' pools.
	 * @param classLoader the context class loader of runs
	 */
	public JobThreads(boolean virtual, @Nullable ClassLoader classLoader) {
		ThreadFactory threads = virtual ? new VirtualThreadTaskExecutor(PREFIX).getVirtualThreadFactory() : daemons();
		this.workers = new ThreadPoolExecutor(0, Integer.MAX_VALUE, virtual ? 0 : 1, TimeUnit.MINUTES,
				new SynchronousQueue<>(), (task) -> {
					Thread thread = threads.newThread(task);
					thread.setContextClassLoader(classLoader);
					return thread;
				}, new ThreadPoolExecutor.DiscardPolicy());
	}

	private static ThreadFactory daemons() {
		CustomizableThreadFactory threads = new CustomizableThreadFactory(PREFIX);
		threads.setDaemon(true);
		return threads;
	}

	@Override
	public long now() {
		return System.nanoTime() - this.origin;
	}

	@Override
	public void later(long nanos, Runnable task) {
		if (nanos == 0) {
			// also runs if the loop is closed next
			this.loop.execute(task);
		}
		else {
			this.loop.later(nanos, task);
		}
	}

	@Override
	public void execute(Runnable task) {
		// a thread that the caller starts would inherit its tenant or its user
		this.loop.execute(() -> this.workers.execute(task));
	}

	@Override
	public void close() {
		this.loop.close();
		this.workers.shutdownNow();
	}

}
