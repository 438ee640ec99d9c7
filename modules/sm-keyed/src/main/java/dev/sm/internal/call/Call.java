package dev.sm.internal.call;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.keyed.KeyTraffic;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Request;
import io.micrometer.observation.Observation;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * One call of a keyed method on the caller's side, across all its attempts. This class
 * tracks whether the method may have run at an owner. If so, a call without a response
 * fails with {@link OutcomeUnknownException}. If the method has certainly not run, the
 * call fails with {@link OwnerUnavailableException}. Thread-safe.
 */
final class Call {

	private static final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(Calls.class),
			Duration.ofSeconds(10));

	private final KeyedMethod method;

	private final String key;

	private final Request request;

	private final int depth;

	private final long deadlineNanos;

	private final Observation observation;

	private final CompletableFuture<@Nullable Object> result = new CompletableFuture<>();

	private final KeyTraffic traffic;

	private final long startedAtNanos = System.nanoTime();

	/**
	 * When the method is assumed to have started: the time at which the last attempt was
	 * sent, plus the time that it waited for locks at the owner.
	 */
	private long begunAtNanos;

	/** When the method returned an incomplete future, or {@code null} if it has not. */
	private @Nullable Long returnedAtNanos;

	private Stage stage = Stage.WAITING;

	/** Whether any attempt had an unknown outcome, so that the method may have run. */
	private boolean mayHaveRun;

	/** The first owner at which an attempt had an unknown outcome. */
	private @Nullable Peer unknownOutcomeOwner;

	/**
	 * Why the call has no response yet. If the call is abandoned, this text becomes part
	 * of the exception's message.
	 */
	private String noAnswerReason = "it was waiting for its turn, or for a connection to its owner";

	/**
	 * @param depth how many other calls this call is nested in, or 0 if it is not nested
	 * @param deadlineNanos when the call times out, in nanoseconds of the monotonic clock
	 */
	Call(KeyedMethod method, String key, Request request, int depth, long deadlineNanos, Observation observation,
			KeyTraffic traffic) {
		this.method = method;
		this.key = key;
		this.request = request;
		this.depth = depth;
		this.deadlineNanos = deadlineNanos;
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

	boolean isOverdue(long nowNanos) {
		return nowNanos - this.deadlineNanos >= 0;
	}

	/**
	 * Returns the future of the call's result. If the caller cancels the future, a
	 * request that has not been sent yet is never sent.
	 */
	CompletableFuture<@Nullable Object> result() {
		return this.result;
	}

	/** Waits for the call to end, and returns its result or throws its exception. */
	@Nullable Object await() throws Throwable {
		try {
			return this.result.get();
		}
		catch (InterruptedException ex) {
			giveUp("its caller was interrupted");
			try {
				// The call has ended now, so this returns or throws immediately.
				return await();
			}
			finally {
				Thread.currentThread().interrupt();
			}
		}
		catch (ExecutionException ex) {
			Throwable failure = Objects.requireNonNull(ex.getCause());
			// Append this thread's stack trace. The exception was created at the owner or
			// on one of sm's threads, so its stack trace does not show the caller.
			failure.setStackTrace(Stream.concat(Stream.of(failure.getStackTrace()), Stream.of(ex.getStackTrace()))
				.toArray(StackTraceElement[]::new));
			throw failure;
		}
	}

	/**
	 * Records that the request is about to be sent.
	 * <p>
	 * Guarantee R6: a call that has timed out may already have been reported as not
	 * executed. If it were still sent, a retry by the caller would run the method twice.
	 * @return {@code false} if the call has ended or was cancelled, in which case the
	 * request must not be sent
	 */
	synchronized boolean beginAttempt() {
		if (isPending()) {
			this.stage = Stage.SENT;
			this.begunAtNanos = (this.returnedAtNanos != null) ? this.begunAtNanos : System.nanoTime();
		}
		return isPending();
	}

	/**
	 * Records how long the last attempt waited for locks at the owner. The statistics
	 * count this as waiting time instead of running time.
	 */
	synchronized void recordWaitAtOwner(long nanos) {
		this.begunAtNanos += nanos;
	}

	/**
	 * Records that the method has returned an incomplete future. The statistics ignore
	 * the time after this point, even if the call is retried at another owner, so that
	 * waiting for the future does not count as a slow call.
	 */
	synchronized void recordIncompleteFuture() {
		this.returnedAtNanos = Objects.requireNonNullElseGet(this.returnedAtNanos, System::nanoTime);
	}

	/** Records why an attempt has failed, and whether the method may have run. */
	synchronized void recordFailedAttempt(Reply reply) {
		this.mayHaveRun |= reply.outcome() == Reply.Outcome.UNKNOWN;
		this.noAnswerReason = reply.reason();
		if (this.stage == Stage.SENT) {
			this.stage = Stage.WAITING;
		}
	}

	/**
	 * Records an unknown outcome at an owner, and returns whether the call may be
	 * retried. Only an idempotent call is retried, and only until its outcome is unknown
	 * at a second owner too. The call itself may be causing the crashes, and further
	 * retries would crash one instance after another.
	 */
	synchronized boolean recordUnknownOutcomeAndCheckRetry(@Nullable Peer owner) {
		this.unknownOutcomeOwner = (this.unknownOutcomeOwner != null) ? this.unknownOutcomeOwner : owner;
		return this.method.isIdempotent() && Objects.equals(this.unknownOutcomeOwner, owner);
	}

	synchronized boolean isPending() {
		return this.stage != Stage.ENDED && !this.result.isCancelled();
	}

	/** Ends the call with the method's result, or with an exception. */
	void complete(@Nullable Object value, @Nullable Throwable failure) {
		Stage last = end();
		if (last != Stage.ENDED) {
			completeResult(last, value, failure);
		}
	}

	/**
	 * Abandons the call without a response. No further attempt is made.
	 * @param reason why the call is abandoned, or {@code null} to report only the failure
	 * of the last attempt
	 */
	void giveUp(@Nullable String reason) {
		Stage last = end();
		if (last == Stage.ENDED) {
			return;
		}
		String subject = "The call of " + this.method.name() + " for shard '" + shardId() + "'";
		String noAnswer = (last == Stage.SENT) ? "its owner had not answered" : this.noAnswerReason;
		String why = (reason != null) ? reason + "; " + noAnswer : noAnswer;
		// Guarantee R3: report "not executed" only if no attempt can have run the method.
		// Otherwise a retry by the caller could run it twice.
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
	 * Marks the call as ended, and returns its previous stage. A previous stage of
	 * {@code ENDED} means that another thread has already ended the call, and is
	 * responsible for completing the result.
	 */
	private synchronized Stage end() {
		Stage last = this.stage;
		this.stage = Stage.ENDED;
		return last;
	}

	/**
	 * Stops the observation and completes the future. Completing the future runs the
	 * caller's callbacks, which may block, so do not call this method while holding this
	 * object's lock.
	 */
	private void completeResult(Stage last, @Nullable Object value, @Nullable Throwable failure) {
		try {
			recordTraffic(last == Stage.SENT || this.mayHaveRun, failure);
			CallObservations.stop(this.observation, failure);
		}
		finally {
			if (failure != null) {
				this.result.completeExceptionally(failure);
			}
			// This has no effect if the future was completed exceptionally above.
			this.result.complete(value);
		}
	}

	private synchronized void recordTraffic(boolean begun, @Nullable Throwable failure) {
		long endNanos = Objects.requireNonNullElseGet(this.returnedAtNanos, System::nanoTime);
		long ranNanos = begun ? Math.max(0, endNanos - this.begunAtNanos) : 0;
		boolean refused = failure instanceof OwnerUnavailableException || failure instanceof OutcomeUnknownException;
		this.traffic.recordCall(KeyTraffic.Id.of(key(), this.method.takesShardId()), this.method.name(),
				(endNanos - this.startedAtNanos - ranNanos) / 1e6, ranNanos / 1e6, begun,
				refused && !this.result.isCancelled());
	}

	private enum Stage {

		/** No request is in flight. */
		WAITING,

		/** A request has been sent, and its reply has not arrived yet. */
		SENT,

		ENDED

	}

}
