package dev.sm.internal.fence;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** Runs work beside the test's own thread. All waits are bounded. */
public final class OtherThread {

	public static final Duration TIMEOUT = Duration.ofSeconds(20);

	private OtherThread() {
	}

	/** Runs work outside the transaction of this thread, and waits for its end. */
	public static void run(Runnable work) {
		assertThat(start(work)).succeedsWithin(TIMEOUT);
	}

	public static CompletableFuture<Void> start(Runnable work) {
		return CompletableFuture.runAsync(work, (task) -> new Thread(task).start());
	}

	/** Returns once the work waits in memory, and fails if it ends instead. */
	public static <T> Future<T> startWaiting(Callable<T> work) {
		FutureTask<T> task = new FutureTask<>(work);
		Thread thread = new Thread(task);
		thread.start();
		waitUntil(() -> task.isDone() || thread.getState() == Thread.State.TIMED_WAITING);
		assertThat(task).as("work that has to wait").isNotDone();
		return task;
	}

	public static void waitUntil(Callable<Boolean> condition) {
		await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(1)).until(condition);
	}

}
