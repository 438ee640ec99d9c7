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
import dev.sm.internal.ownership.KeyTraffic;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Request;
import dev.sm.shard.Shard;
import io.micrometer.observation.Observation;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * One call of a keyed method on the caller's side, across all its attempts. It tracks
 * whether the method may have run at an owner. That decides whether a call without an
 * answer fails with {@link OutcomeUnknownException} or, if it has certainly not run, with
 * {@link OwnerUnavailableException}. Thread-safe.
 */
final class Call {

	private static final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(Calls.class),
			Duration.ofSeconds(10));

	/**
	 * How long a call waits for an owner before its caller counts as blocked. A handoff
	 * is usually much faster.
	 */
	static final Duration BLOCKED_AFTER = Duration.ofSeconds(2);

	private final KeyedMethod method;

	private final String key;

	private final Request request;

	private final int depth;

	private final long deadline;

	private final Observation observation;

	private final CompletableFuture<@Nullable Object> result = new CompletableFuture<>();

	private final KeyTraffic traffic;

	private final long startedAt = System.nanoTime();

	/** The shard and the key whose code has made this call, if there is one. */
	private final @Nullable Shard callerShard = CurrentShard.get();

	private final CurrentShard.@Nullable Key callerKey = CurrentShard.key();

	/** When the last attempt was sent, plus the time for which it queued at the owner. */
	private long begunAt;

	/** When the method returned a future that waits, or else {@code null}. */
	private @Nullable Long returnedAt;

	private Stage stage = Stage.WAITING;

	private boolean blocksCaller;

	/**
	 * Whether an attempt has ended with an unknown outcome, so the method may have run.
	 */
	private boolean mayHaveRun;

	/** The first owner at which an attempt has had an unknown outcome. */
	private @Nullable Peer unknownOutcomeOwner;

	/** Why the call has no answer yet, for the exception's message if it is given up. */
	private String noAnswerReason = "it was waiting for its turn, or for a connection to its owner";

	/**
	 * @param depth how many other calls this one is nested in; 0 for one from outside
	 * @param deadline when the call times out, in nanoseconds of the monotonic clock
	 */
	Call(KeyedMethod method, String key, Request request, int depth, long deadline, Observation observation,
			KeyTraffic traffic) {
		this.method = method;
		this.key = key;
		this.request = request;
		this.depth = depth;
		this.deadline = deadline;
		this.observation = observation;
		this.traffic = traffic;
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

	/**
	 * Returns the future of the call's result. If the caller cancels it, a request that
	 * has not been sent yet is never sent.
	 */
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
				// returns or throws at once, because the call has ended now
				return await();
			}
			finally {
				Thread.currentThread().interrupt();
			}
		}
		catch (ExecutionException ex) {
			Throwable failure = Objects.requireNonNull(ex.getCause());
			// Append this thread's stack trace. The exception was created at the owner or
			// on one of sm's threads, so its own trace does not show the caller.
			failure.setStackTrace(Stream.concat(Stream.of(failure.getStackTrace()), Stream.of(ex.getStackTrace()))
				.toArray(StackTraceElement[]::new));
			throw failure;
		}
	}

	/**
	 * Records that the request is about to be sent. Returns {@code false} if the call has
	 * ended or was cancelled, and then the request must not be sent.
	 */
	synchronized boolean beginAttempt() {
		if (isPending()) {
			this.stage = Stage.SENT;
			this.begunAt = (this.returnedAt != null) ? this.begunAt : System.nanoTime();
		}
		return isPending();
	}

	/** Counts a part of the last attempt as waiting, and not as running. */
	synchronized void waitedAtOwner(long nanos) {
		this.begunAt += nanos;
	}

	/**
	 * Records that the method has returned a future that waits. The time from here on
	 * does not make the call slow, even if it is repeated at another owner.
	 */
	synchronized void futureWaits() {
		this.returnedAt = Objects.requireNonNullElseGet(this.returnedAt, System::nanoTime);
	}

	/**
	 * Records why an attempt has brought no result, and whether the method may have run.
	 */
	synchronized void attemptFailed(Reply reply) {
		this.mayHaveRun |= reply.outcome() == Reply.Outcome.UNKNOWN;
		this.noAnswerReason = reply.reason();
		if (this.stage == Stage.SENT) {
			this.stage = Stage.WAITING;
		}
	}

	/** Records that the call has found no owner that takes calls. */
	synchronized void foundNoOwner(long nowNanos) {
		if (!this.blocksCaller && this.callerShard != null && this.callerKey != null
				&& nowNanos - this.startedAt >= BLOCKED_AFTER.toNanos()) {
			this.blocksCaller = true;
			ManagedShard.of(this.callerShard).blockedCallers().add(this.callerKey.text(), this.result);
		}
	}

	/**
	 * Returns whether to retry after an unknown outcome at an owner. Only an idempotent
	 * call is retried, and only until a second owner gives an unknown outcome too: the
	 * call itself may be what crashes its owners, and would crash all in turn.
	 */
	synchronized boolean mayRepeat(@Nullable Peer owner) {
		this.unknownOutcomeOwner = (this.unknownOutcomeOwner != null) ? this.unknownOutcomeOwner : owner;
		return this.method.isIdempotent() && Objects.equals(this.unknownOutcomeOwner, owner);
	}

	synchronized boolean isPending() {
		return this.stage != Stage.ENDED && !this.result.isCancelled();
	}

	/** Ends the call with what its method has returned, or with an exception. */
	void complete(@Nullable Object value, @Nullable Throwable failure) {
		Stage last = end();
		if (last != Stage.ENDED) {
			completeResult(last, value, failure);
		}
	}

	/**
	 * Ends the call without an answer. No attempt begins afterwards.
	 * @param reason why, or {@code null} to report only the failure of the last attempt
	 */
	void giveUp(@Nullable String reason) {
		Stage last = end();
		if (last == Stage.ENDED) {
			return;
		}
		String subject = "The call of " + this.method.name() + " for shard '" + shardId() + "'";
		String noAnswer = (last == Stage.SENT) ? "its owner had not answered" : this.noAnswerReason;
		String why = (reason != null) ? reason + "; " + noAnswer : noAnswer;
		RuntimeException failure = (last == Stage.SENT || this.mayHaveRun)
				? new OutcomeUnknownException(subject + " may have run: " + why)
				: new OwnerUnavailableException(subject + " was not executed: " + why);
		// Log the failure here. In a web request, Spring turns these exceptions into an
		// HTTP status without logging them, so an operator would see nothing.
		logger.atLevel(this.result.isCancelled() ? Level.DEBUG : Level.WARN, this.method.id() + failure.getClass())
			.log(failure.getMessage());
		completeResult(last, null, failure);
	}

	/**
	 * Marks the call as ended, and returns its previous stage. If that is {@code ENDED},
	 * another thread was first, and completes the result.
	 */
	private synchronized Stage end() {
		Stage last = this.stage;
		this.stage = Stage.ENDED;
		return last;
	}

	/**
	 * Stops the observation and completes the future. That runs the caller's callbacks,
	 * which may block, so this must be called without the lock of this object.
	 */
	private void completeResult(Stage last, @Nullable Object value, @Nullable Throwable failure) {
		try {
			count(last == Stage.SENT || this.mayHaveRun, failure);
			CallObservations.stop(this.observation, failure);
		}
		finally {
			if (failure != null) {
				this.result.completeExceptionally(failure);
			}
			// has no effect after a failure
			this.result.complete(value);
		}
	}

	private synchronized void count(boolean begun, @Nullable Throwable failure) {
		long end = Objects.requireNonNullElseGet(this.returnedAt, System::nanoTime);
		long ran = begun ? Math.max(0, end - this.begunAt) : 0;
		boolean refused = failure instanceof OwnerUnavailableException || failure instanceof OutcomeUnknownException;
		this.traffic.called(key(), this.method.name(), (end - this.startedAt - ran) / 1e6, ran / 1e6, begun,
				refused && !this.result.isCancelled());
	}

	private enum Stage {

		/** No request is on its way. */
		WAITING,

		/** A request has gone out, and its reply is awaited. */
		SENT,

		ENDED

	}

}
