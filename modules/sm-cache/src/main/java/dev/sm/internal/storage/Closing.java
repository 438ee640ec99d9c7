package dev.sm.internal.storage;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Threads;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the clients of a node on a separate thread. The calling thread cannot do that
 * safely: a client may wait for a server that hangs, or for the calling thread itself,
 * and it gives up halfway if its thread is interrupted.
 */
public final class Closing {

	private static final Logger logger = LoggerFactory.getLogger(Closing.class);

	private static final Duration MAX_WAIT = Duration.ofSeconds(2);

	private Closing() {
	}

	/**
	 * Starts to close a client, and waits at most two seconds for that to finish. An
	 * interrupt does not end the wait.
	 */
	public static void run(String node, Runnable close) {
		CompletableFuture.runAsync(close, (task) -> Threads.create("sm-close-" + node, task).start())
			.exceptionally((error) -> {
				logger.warn("Node '{}' did not close properly", node, error);
				return null;
			})
			.completeOnTimeout(null, MAX_WAIT.toMillis(), TimeUnit.MILLISECONDS)
			.join();
	}

}
