package dev.sm.internal.cache.node;

import java.time.Duration;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

import dev.sm.cache.StaleEpochException;
import dev.sm.internal.cache.CacheListener.Outcome;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.ResponseThread;
import dev.sm.storage.FencedOffException;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeException;
import dev.sm.storage.NodeFullException;
import dev.sm.storage.NodeUnavailableException;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.InvalidDataAccessApiUsageException;
import org.springframework.dao.QueryTimeoutException;

/**
 * Translates the exceptions of nodes into Spring's {@link DataAccessException}s, with
 * messages that name the operation, node and pool. It also classifies these exceptions
 * for circuit breakers and metrics.
 */
public final class NodeExceptionTranslator {

	private final String pool;

	private final Duration timeout;

	public NodeExceptionTranslator(String pool, Duration timeout) {
		this.pool = pool;
		this.timeout = timeout;
	}

	/**
	 * Translates a failure.
	 * @param what the operation, with the hash of its key
	 */
	public DataAccessException translate(String what, String node, Throwable failure) {
		Throwable cause = Futures.unwrap(failure);
		if (cause instanceof DataAccessException translated) {
			return translated;
		}
		String message = where(what, node) + " failed: " + cause.getMessage();
		if (cause instanceof FencedOffException) {
			return new StaleEpochException(message, cause);
		}
		if (cause instanceof NodeFullException) {
			return new DataAccessResourceFailureException(message, cause);
		}
		if (cause instanceof NodeCommandException) {
			return new InvalidDataAccessApiUsageException(message, cause);
		}
		if (cause instanceof NodeUnavailableException && cause.getCause() instanceof TimeoutException) {
			return new QueryTimeoutException(message, cause);
		}
		if (cause instanceof NodeUnavailableException) {
			return new DataAccessResourceFailureException(message, cause);
		}
		return new DataAccessResourceFailureException(where(what, node) + " failed unexpectedly: " + cause, cause);
	}

	/**
	 * Rejects a blocking operation on a thread that reads responses. That thread could
	 * wait for a response that only it can deliver. Call this before anything is sent.
	 * @throws InvalidDataAccessApiUsageException if the current thread is such a thread
	 */
	public static void checkMayWait(Supplier<String> what) {
		if (ResponseThread.isCurrent()) {
			throw new InvalidDataAccessApiUsageException(
					what.get() + " would block the thread that reads responses: use async() in this callback, or run"
							+ " the callback on another thread, such as with thenAcceptAsync");
		}
	}

	public QueryTimeoutException timedOut(String what, String node) {
		return new QueryTimeoutException(where(what, node) + " timed out after " + this.timeout.toMillis() + "ms");
	}

	public DataAccessResourceFailureException interrupted(String what, String node) {
		return new DataAccessResourceFailureException(
				where(what, node) + " was interrupted; it may have been executed");
	}

	public DataAccessResourceFailureException closed() {
		return new DataAccessResourceFailureException("pool '" + this.pool + "' is closed");
	}

	public static Outcome outcome(Throwable failure) {
		Throwable cause = Futures.unwrap(failure);
		if (cause instanceof FencedOffException) {
			return Outcome.STALE_EPOCH;
		}
		if (cause instanceof NodeCircuitOpenException) {
			return Outcome.REFUSED;
		}
		return (cause instanceof NodeCommandException) ? Outcome.ERROR : Outcome.UNAVAILABLE;
	}

	/**
	 * Returns a short reason for a node's failure. The circuit breaker repeats it to the
	 * callers that it rejects.
	 */
	public static String reason(Throwable failure) {
		Throwable cause = Futures.unwrap(failure);
		return (cause instanceof NodeException) ? String.valueOf(cause.getMessage()) : "not in time";
	}

	/** Whether a node has definitely not executed a command. */
	public static boolean refused(Throwable failure) {
		return outcome(failure) == Outcome.ERROR || outcome(failure) == Outcome.REFUSED;
	}

	/** Whether the node responded, even if with an error. */
	public static boolean responded(@Nullable Throwable failure) {
		return failure == null || outcome(failure) == Outcome.ERROR || outcome(failure) == Outcome.STALE_EPOCH;
	}

	private String where(String what, String node) {
		return what + " on node '" + node + "' of pool '" + this.pool + "'";
	}

}
