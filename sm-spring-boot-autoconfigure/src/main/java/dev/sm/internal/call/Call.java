package dev.sm.internal.call;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.ownership.CurrentShard;
import io.micrometer.observation.Observation;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * One call at its caller, through all its attempts. It knows whether the method may have
 * run, which decides what a failure may claim. Thread-safe.
 */
final class Call {

	private static final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(Calls.class),
			Duration.ofSeconds(10));

	private final KeyedMethod method;

	private final String key;

	private final Request request;

	private final int depth;

	private final long deadline;

	private final Observation observation;

	private final CompletableFuture<@Nullable Object> result = new CompletableFuture<>();

	private Stage stage = Stage.WAITING;

	/** Whether an earlier attempt of an idempotent call may have run. */
	private boolean repeated;

	/** The first owner at which an attempt has had an unknown outcome. */
	private @Nullable Peer lostAt;

	private String obstacle = "it was waiting for its turn, or for a connection to its owner";

	/**
	 * @param depth how many keyed methods wait for this call, one inside the other
	 * @param deadline in nanoseconds of the monotonic clock
	 */
	Call(KeyedMethod method, String key, Request request, int depth, long deadline, Observation observation) {
		this.method = method;
		this.key = key;
		this.request = request;
		this.depth = depth;
		this.deadline = deadline;
		this.observation = observation;
	}

	KeyedMethod method() {
		return this.method;
	}

	CurrentShard.Key key() {
		return new CurrentShard.Key(this.method.service(), this.key);
	}

	String shardId() {
		return this.method.shardOf(this.key);
	}

	Request request() {
		return this.request;
	}

	int depth() {
		return this.depth;
	}

	boolean isOverdue(long now) {
		return now - this.deadline >= 0;
	}

	/** If the caller cancels it, a request that is still waiting does not go out. */
	CompletableFuture<@Nullable Object> result() {
		return this.result;
	}

	/** Waits for the result, and throws what the call has ended with. */
	@Nullable Object await() throws Throwable {
		try {
			return this.result.get();
		}
		catch (InterruptedException ex) {
			giveUp("its caller was interrupted");
			try {
				return await();
			}
			finally {
				Thread.currentThread().interrupt();
			}
		}
		catch (ExecutionException ex) {
			Throwable failure = Objects.requireNonNull(ex.getCause());
			// the owner's frames alone would not show who has made the call
			failure.setStackTrace(Stream.concat(Stream.of(failure.getStackTrace()), Stream.of(ex.getStackTrace()))
				.toArray(StackTraceElement[]::new));
			throw failure;
		}
	}

	/** Returns whether the request may go out: not if the call has ended. */
	synchronized boolean beginAttempt() {
		if (isOpen()) {
			this.stage = Stage.SENT;
		}
		return isOpen();
	}

	/** Notes why the last attempt has brought no answer. */
	synchronized void attemptFailed(Reply reply) {
		this.repeated |= reply.outcome() == Reply.Outcome.UNKNOWN;
		this.obstacle = reply.reason();
		if (this.stage == Stage.SENT) {
			this.stage = Stage.WAITING;
		}
	}

	/**
	 * Returns whether to try again after an unknown outcome. Not after one at a second
	 * owner: the call may be what ends their processes, and would go on to end all.
	 */
	synchronized boolean mayRepeat(@Nullable Peer owner) {
		this.lostAt = (this.lostAt != null) ? this.lostAt : owner;
		return this.method.isIdempotent() && Objects.equals(this.lostAt, owner);
	}

	synchronized boolean isOpen() {
		return this.stage != Stage.ENDED && !this.result.isCancelled();
	}

	/** Ends the call with what its method has returned, or with an exception. */
	void complete(@Nullable Object value, @Nullable Throwable failure) {
		if (end() != Stage.ENDED) {
			publish(value, failure);
		}
	}

	/**
	 * Ends the call without an answer. No attempt begins afterwards.
	 * @param reason why, or {@code null} if its last attempt tells that
	 */
	void giveUp(@Nullable String reason) {
		Stage last = end();
		if (last == Stage.ENDED) {
			return;
		}
		String subject = "The call of " + this.method.name() + " for shard '" + shardId() + "'";
		String why = ((reason != null) ? reason + "; " : "")
				+ ((last == Stage.SENT) ? "its owner had not answered" : this.obstacle);
		RuntimeException failure = (last == Stage.SENT || this.repeated)
				? new OutcomeUnknownException(subject + " may have run: " + why)
				: new OwnerUnavailableException(subject + " was not executed: " + why);
		// Spring answers these exceptions with a status, and logs nothing
		logger.atLevel(this.result.isCancelled() ? Level.DEBUG : Level.WARN, this.method.id() + failure.getClass())
			.log(failure.getMessage());
		publish(null, failure);
	}

	/** Returns the stage in which the call was. */
	private synchronized Stage end() {
		Stage last = this.stage;
		this.stage = Stage.ENDED;
		return last;
	}

	/** Runs the caller's code, so it must not hold the lock. */
	private void publish(@Nullable Object value, @Nullable Throwable failure) {
		try {
			CallObservations.stop(this.observation, failure);
		}
		finally {
			if (failure != null) {
				this.result.completeExceptionally(failure);
			}
			this.result.complete(value);
		}
	}

	private enum Stage {

		/** No request is on its way. */
		WAITING,

		/** A request has gone out, and its reply is awaited. */
		SENT,

		ENDED

	}

}
