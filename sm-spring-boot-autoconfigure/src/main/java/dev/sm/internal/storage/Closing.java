package dev.sm.internal.storage;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Threads;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Utility that closes the clients of a node on a thread of their own. A client may wait
 * for a server that hangs, or for the calling thread, and gives up halfway if that thread
 * is interrupted.
 */
public final class Closing {

	private static final Logger logger = LoggerFactory.getLogger(Closing.class);

	private static final Duration MAX_WAIT = Duration.ofSeconds(2);

	private Closing() {
	}

	/** Closes, and waits for it for two seconds at most. Ignores interrupts. */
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
