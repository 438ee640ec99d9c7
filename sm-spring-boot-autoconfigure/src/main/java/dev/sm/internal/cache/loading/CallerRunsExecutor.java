package dev.sm.internal.cache.loading;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;

import org.jspecify.annotations.Nullable;

/**
 * Executor that runs tasks on the thread that waits for their result. It is used for a
 * single wait.
 */
final class CallerRunsExecutor implements Executor {

	private final LinkedBlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

	private boolean closed;

	@Override
	public synchronized void execute(Runnable task) {
		if (this.closed) {
			throw new RejectedExecutionException("the calling thread no longer waits for it");
		}
		this.tasks.add(task);
	}

	/** Waits for the result, and runs submitted tasks in the meantime. */
	<T extends @Nullable Object> T await(CompletableFuture<T> result) throws ExecutionException, InterruptedException {
		result.whenComplete((value, failure) -> this.tasks.add(() -> {
		}));
		try {
			while (!result.isDone()) {
				this.tasks.take().run();
			}
			return result.get();
		}
		finally {
			close();
		}
	}

	/** Accepted tasks still run, so that no caller waits in vain. */
	private void close() {
		synchronized (this) {
			this.closed = true;
		}
		this.tasks.forEach(Runnable::run);
	}

}
