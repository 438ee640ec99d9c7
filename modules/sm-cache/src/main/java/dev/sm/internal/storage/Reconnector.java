package dev.sm.internal.storage;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.storage.NodeUnavailableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and reopens a node's connection, which is whatever its commands need, such as a
 * socket or a writer lease. The first command opens it. A lost connection is reopened
 * immediately, and then with exponential backoff of at most a second.
 * <p>
 * Commands wait during the first attempt, and for a while after a loss. From then on they
 * fail fast until an attempt succeeds. Waiting commands get the connection in the order
 * in which they began, and before all later ones, so that an older write cannot overwrite
 * a newer one. Thread-safe.
 *
 * @param <T> the type of the connection, which is compared by identity
 */
public final class Reconnector<T> {

	private static final Logger logger = LoggerFactory.getLogger(Reconnector.class);

	private static final Duration FIRST_RETRY_DELAY = Duration.ofMillis(50);

	private static final Duration MAX_RETRY_DELAY = Duration.ofSeconds(1);

	private final String node;

	private final Connector<T> connector;

	private final Executor executor;

	private final Duration reconnectWait;

	private final List<Waiter<T>> waiters = new ArrayList<>();

	private volatile @Nullable T current;

	private CompletableFuture<T> attempt = CompletableFuture.completedFuture(null);

	private @Nullable Throwable lastFailure;

	private int failures;

	private long waitUntilNanos = System.nanoTime();

	private boolean started;

	private boolean closed;

	/**
	 * Creates a reconnector without connecting.
	 * @param executor runs the attempts, which may block, and the waiting commands
	 * @param reconnectWait for how long after a loss commands wait through failed
	 * attempts
	 */
	public Reconnector(String node, Connector<T> connector, Executor executor, Duration reconnectWait) {
		this.reconnectWait = reconnectWait;
		this.node = node;
		this.connector = connector;
		this.executor = executor;
	}

	/** Returns the connection if it is open, without taking a lock. */
	public @Nullable T current() {
		return this.current;
	}

	/** Returns the connection, once the attempt in progress has succeeded. */
	public CompletionStage<T> getOrConnect() {
		return getOrConnect(System.nanoTime());
	}

	/**
	 * Returns the connection once it is open. A command that was already sent on the lost
	 * connection passes its original start time, and so keeps its place in the order.
	 * @param startedAtNanos when it began, by {@link System#nanoTime()}
	 */
	public synchronized CompletionStage<T> getOrConnect(long startedAtNanos) {
		if (this.closed) {
			return CompletableFuture.failedFuture(NodeErrors.closed(this.node));
		}
		if (this.current != null) {
			return CompletableFuture.completedFuture(this.current);
		}
		if (this.lastFailure != null && !isWithinReconnectWait()) {
			return CompletableFuture.failedFuture(this.connector.notConnected(this.lastFailure));
		}
		if (!this.started) {
			this.started = true;
			connectNow();
		}
		CompletableFuture<T> waiter = new CompletableFuture<>();
		this.waiters.add(new Waiter<>(startedAtNanos, waiter));
		return waiter;
	}

	private boolean isWithinReconnectWait() {
		return System.nanoTime() - this.waitUntilNanos < 0;
	}

	/** Returns why the last attempt failed, or {@code null} if it did not. */
	public synchronized @Nullable Throwable lastFailure() {
		return this.lastFailure;
	}

	/** Replaces a connection immediately, unless it was replaced already. */
	@SuppressWarnings("ReferenceEquality")
	public void onConnectionLost(T connection) {
		synchronized (this) {
			if (this.current != connection) {
				return;
			}
			this.current = null;
			this.failures = 0;
			this.waitUntilNanos = System.nanoTime() + this.reconnectWait.toNanos();
		}
		this.connector.release(connection);
		connectNow();
	}

	/**
	 * Fails the waiting commands and stops connecting. The caller closes an open
	 * connection.
	 * @return the last attempt, which may still be in progress
	 */
	public CompletionStage<T> close() {
		List<CompletableFuture<T>> abandoned;
		CompletableFuture<T> last;
		synchronized (this) {
			this.closed = true;
			this.current = null;
			abandoned = takeWaiters();
			last = this.attempt;
		}
		abandoned.forEach((waiter) -> waiter.completeExceptionally(NodeErrors.closed(this.node)));
		return last.copy();
	}

	private void connectNow() {
		try {
			this.executor.execute(() -> connect(true));
		}
		catch (RejectedExecutionException ex) {
			logger.trace("Node '{}' is closed", this.node, ex);
		}
	}

	private void connectAfter(long millis) {
		CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, this.executor).execute(() -> connect(false));
	}

	private void connect(boolean firstAttempt) {
		CompletableFuture<T> result = new CompletableFuture<>();
		synchronized (this) {
			if (this.closed) {
				return;
			}
			this.attempt = result;
		}
		// Continue on the executor. If the waiting commands ran on the client's own
		// thread, they would keep it from reading responses.
		result.whenCompleteAsync((connection, error) -> {
			if (error == null) {
				onSuccess(connection);
			}
			else if (firstAttempt && this.connector.isUnexplained(error)) {
				connectAfter(FIRST_RETRY_DELAY.toMillis());
			}
			else {
				onFailure(error);
			}
		}, this.executor);
		try {
			this.connector.connect().whenComplete((connection, error) -> {
				if (error != null) {
					result.completeExceptionally(error);
				}
				else {
					result.complete(connection);
				}
			});
		}
		catch (Exception | LinkageError ex) {
			result.completeExceptionally(ex);
		}
	}

	private void onSuccess(T connection) {
		List<CompletableFuture<T>> earlier;
		boolean open;
		do {
			synchronized (this) {
				open = !this.closed;
				earlier = takeWaiters();
				// Publish the connection only when no command waits for it. Otherwise a
				// new command could overtake a waiting one.
				if (open && earlier.isEmpty()) {
					if (this.lastFailure != null) {
						logger.info("Node '{}' is connected again", this.node);
					}
					this.lastFailure = null;
					this.current = connection;
				}
			}
			earlier.forEach((waiter) -> waiter.complete(connection));
		}
		while (!earlier.isEmpty());
		if (open) {
			this.connector.onConnected(connection);
		}
		else {
			this.connector.release(connection);
		}
	}

	private void onFailure(Throwable error) {
		List<CompletableFuture<T>> failed;
		long delayMillis;
		synchronized (this) {
			if (this.closed) {
				return;
			}
			if (this.lastFailure == null) {
				logger.warn("{}. Retrying", this.connector.notConnected(error).getMessage());
			}
			this.lastFailure = error;
			boolean keepWaiting = isWithinReconnectWait();
			failed = keepWaiting ? List.of() : takeWaiters();
			delayMillis = keepWaiting ? FIRST_RETRY_DELAY.toMillis() : ExponentialBackoff
				.delay(FIRST_RETRY_DELAY.toMillis(), MAX_RETRY_DELAY.toMillis(), this.failures++);
		}
		NodeUnavailableException reason = this.connector.notConnected(error);
		failed.forEach((waiter) -> waiter.completeExceptionally(reason));
		// Add jitter, so that the instances that lost the node together do not all retry
		// at the same moment.
		connectAfter(delayMillis / 2 + ThreadLocalRandom.current().nextLong(delayMillis / 2 + 1));
	}

	private List<CompletableFuture<T>> takeWaiters() {
		List<CompletableFuture<T>> taken = this.waiters.stream()
			.sorted(Comparator.comparingLong(Waiter::startedAtNanos))
			.map(Waiter::connection)
			.toList();
		this.waiters.clear();
		return taken;
	}

	/** Command that waits for a connection. */
	private record Waiter<T>(long startedAtNanos, CompletableFuture<T> connection) {
	}

	/**
	 * The steps of connecting that differ between the types of node. Only one attempt
	 * runs at a time.
	 */
	public interface Connector<T> {

		/** Opens a connection; may block. */
		CompletionStage<T> connect() throws Exception;

		/** Returns the exception with which commands fail after a failed attempt. */
		NodeUnavailableException notConnected(Throwable error);

		/**
		 * Whether an error hides the real reason for the failure. If the first attempt
		 * fails like that, commands wait for a second one, which may reveal it.
		 */
		default boolean isUnexplained(Throwable error) {
			return false;
		}

		/** Called once a connection is {@linkplain Reconnector#current() current}. */
		default void onConnected(T connection) {
		}

		/** Called for a connection that is no longer used, before the next attempt. */
		default void release(T connection) {
		}

	}

}
