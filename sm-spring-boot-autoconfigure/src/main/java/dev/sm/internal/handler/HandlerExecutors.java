package dev.sm.internal.handler;

import org.springframework.core.task.SimpleAsyncTaskExecutor;

/**
 * Factory for executors of handlers, which use a thread per call, because handlers may
 * block and must not wait for each other.
 */
public final class HandlerExecutors {

	private HandlerExecutors() {
	}

	/**
	 * Creates an executor without a limit, whose threads do not keep the JVM alive.
	 * @param threadNamePrefix the prefix of the threads' names
	 * @param virtual whether to use virtual threads, which need Java 21
	 */
	public static SimpleAsyncTaskExecutor create(String threadNamePrefix, boolean virtual) {
		SimpleAsyncTaskExecutor executor = new SimpleAsyncTaskExecutor(threadNamePrefix);
		if (virtual) {
			executor.setVirtualThreads(true);
		}
		else {
			executor.setDaemon(true);
		}
		return executor;
	}

}
