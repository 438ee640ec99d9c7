package dev.sm.internal.coordination.session;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import java.util.function.Supplier;

import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Snapshot;
import dev.sm.coordination.StoreAccessException;
import dev.sm.coordination.Transaction;
import dev.sm.internal.concurrent.Futures;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.dao.DataAccessResourceFailureException;

/**
 * Blocking view of the coordination store for one operation. All its requests share one
 * deadline, which counts from its creation. Never use it on an event loop.
 */
public final class BlockingStore {

	private static final Logger logger = LoggerFactory.getLogger(BlockingStore.class);

	private static final Duration RETRY_DELAY = Duration.ofMillis(200);

	private static final Duration WARNING_INTERVAL = Duration.ofSeconds(5);

	private final CoordinationStore store;

	private final Duration timeout;

	private final long deadlineNanos;

	private final boolean retries;

	private final BiFunction<String, Throwable, RuntimeException> failure;

	private BlockingStore(CoordinationStore store, Duration timeout, boolean retries,
			BiFunction<String, Throwable, RuntimeException> failure) {
		this.store = store;
		this.timeout = timeout;
		this.deadlineNanos = System.nanoTime() + timeout.toNanos();
		this.retries = retries;
		this.failure = failure;
	}

	/**
	 * Creates a view that sends each request once.
	 * @param failure creates the exception to throw from a reason and a cause
	 */
	public static BlockingStore of(CoordinationStore store, Duration timeout,
			BiFunction<String, Throwable, RuntimeException> failure) {
		return new BlockingStore(store, timeout, false, failure);
	}

	/**
	 * Creates a view that repeats a failed request until the deadline. A failed commit
	 * may have been applied, so each transaction needs a compare that makes it safe to
	 * repeat. A {@link StoreAccessException} is thrown immediately, as it is.
	 * @param failure creates the exception to throw from a reason and a cause
	 */
	public static BlockingStore retrying(CoordinationStore store, Duration timeout,
			BiFunction<String, Throwable, RuntimeException> failure) {
		return new BlockingStore(store, timeout, true, failure);
	}

	public @Nullable Entry get(String key) {
		return await(() -> this.store.get(key));
	}

	public Snapshot list(String prefix) {
		return await(() -> this.store.list(prefix));
	}

	/** Returns whether the compares held, so that the transaction was applied. */
	public boolean commit(Transaction transaction) {
		return await(() -> this.store.commit(transaction)).applied();
	}

	public <T extends @Nullable Object> T await(Supplier<? extends CompletionStage<T>> request) {
		try {
			return send(request);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw this.failure.apply("interrupted while waiting for the coordination store", ex);
		}
	}

	private <T extends @Nullable Object> T send(Supplier<? extends CompletionStage<T>> request)
			throws InterruptedException {
		long warnAtNanos = System.nanoTime() + WARNING_INTERVAL.toNanos();
		Throwable lastError = null;
		do {
			try {
				return Futures.send(request).toCompletableFuture().get(remainingNanos(), TimeUnit.NANOSECONDS);
			}
			catch (TimeoutException ex) {
				throw timedOut(
						(lastError != null) ? lastError : new TimeoutException("no response from " + this.store));
			}
			catch (ExecutionException ex) {
				lastError = Futures.unwrap(ex);
			}
			if (!this.retries) {
				// Spring MVC takes a closed connection for a client that has left, and
				// answers 200, unless a DataAccessException is among the causes.
				String reason = Futures.reason(lastError);
				throw this.failure.apply(reason, new DataAccessResourceFailureException(reason, lastError));
			}
			if (lastError instanceof StoreAccessException refusal) {
				throw refusal;
			}
			if (System.nanoTime() - warnAtNanos >= 0) {
				warnAtNanos = System.nanoTime() + WARNING_INTERVAL.toNanos();
				logger.warn("Still waiting for {}: {}", this.store, Futures.reason(lastError));
			}
			TimeUnit.NANOSECONDS.sleep(Math.min(RETRY_DELAY.toNanos(), remainingNanos()));
		}
		while (remainingNanos() > 0);
		throw timedOut(lastError);
	}

	private long remainingNanos() {
		return Math.max(this.deadlineNanos - System.nanoTime(), 0);
	}

	private RuntimeException timedOut(Throwable cause) {
		return this.failure.apply("the coordination store did not respond within " + this.timeout.toMillis() + " ms"
				+ ((cause instanceof TimeoutException) ? "" : ": " + Futures.reason(cause)), cause);
	}

}
