package dev.sm.internal.call;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import org.jspecify.annotations.Nullable;

/**
 * The caller's side of keyed calls. This class sends each call to the owner of its key,
 * and to the next owner if the shard moves. A call is retried only if it has certainly
 * not run, or if it is idempotent.
 * <p>
 * Each attempt blocks one of sm's threads, so a {@link Bulkhead} for each owner limits
 * the number of concurrent attempts. A call first needs a permit from a smaller bulkhead
 * for its key, so that a hot key cannot take all permits of its owner. Thread-safe.
 */
final class CallClient {

	private static final long INITIAL_BACKOFF_NANOS = Duration.ofMillis(2).toNanos();

	private static final long HANDOFF_BACKOFF_NANOS = Duration.ofMillis(50).toNanos();

	private static final long MAX_BACKOFF_NANOS = Duration.ofMillis(500).toNanos();

	/**
	 * The minimum time without any response after which an owner counts as stalled. The
	 * bulkhead of a stalled owner rejects all calls that do not fit into its backlog.
	 */
	private static final Duration STALL_TIMEOUT = Duration.ofSeconds(1);

	/**
	 * Multiplied by 'sm.calls.concurrency', this limits how many calls are deferred after
	 * a {@code STEP_ASIDE} reply. Further calls keep their permits while they back off.
	 */
	private static final int MAX_DEFERRED_PER_PERMIT = 8;

	private static final String OVERDUE = "'sm.calls.timeout' has passed";

	private final Owners owners;

	private final ExceptionCodec exceptions;

	private final Executor threads;

	private final Calls.Settings settings;

	/**
	 * The bulkheads are created on demand, and each tick removes the unused ones. Guarded
	 * by this.
	 */
	private final Map<BulkheadId, Bulkhead<Call>> bulkheads = new HashMap<>();

	/** The calls that have no result yet. They are failed on timeout or at shutdown. */
	private final Set<Call> pendingCalls = ConcurrentHashMap.newKeySet();

	/** The calls that have released their permits, and are retried on the next tick. */
	private final BlockingQueue<Call> deferredCalls = new LinkedBlockingQueue<>();

	private final FutureClient futures;

	CallClient(Owners owners, ExceptionCodec exceptions, Executor threads, Calls.Settings settings) {
		this.futures = new FutureClient(threads);
		this.owners = owners;
		this.exceptions = exceptions;
		this.threads = threads;
		this.settings = settings;
	}

	/** Starts a call, and returns immediately without waiting for the result. */
	Call send(Call call) {
		call.request().headers().put(FutureServer.CALLER_HEADER, this.futures.callerId());
		this.pendingCalls.add(call);
		call.result().whenComplete((value, failure) -> this.pendingCalls.remove(call));
		enqueue(call);
		return call;
	}

	/** Looks up the call's current owner, and queues the call at its key's bulkhead. */
	private void enqueue(Call call) {
		acquirePermit(new BulkheadId(ownerOf(call), call.depth(), call.key()), call);
	}

	/**
	 * Requests a permit from a bulkhead without blocking. The call then proceeds, is
	 * queued, or is rejected.
	 * <p>
	 * Guarantee R4: each owner has its own bulkheads. Otherwise the calls to a frozen
	 * owner could block all threads, and delay the keys of other owners.
	 */
	private void acquirePermit(BulkheadId id, Call call) {
		switch (admit(id, call)) {
			case RUN -> onPermitAcquired(id, call);
			case REFUSE -> refuse(id, call);
			case WAIT -> {
				// The call continues when an earlier call releases its permit.
			}
		}
	}

	/**
	 * Continues a call that has acquired a permit. With the permit of its key, the call
	 * requests a permit from its owner's bulkhead. With both permits, it is sent on a
	 * pool thread.
	 */
	private void onPermitAcquired(BulkheadId id, Call call) {
		if (id.key() != null) {
			acquirePermit(id.withKey(null), call);
		}
		else {
			this.threads.execute(() -> run(id, call));
		}
	}

	/** Releases a call's permit, and resumes the next queued call with that permit. */
	private void releasePermit(BulkheadId id, Call call) {
		Call next = release(id, call);
		if (next != null) {
			// Resume the next call on another thread. If that call is rejected, it
			// releases its permit too, so a long queue would recurse until the stack
			// overflows.
			this.threads.execute((id.key() != null) ? () -> onPermitAcquired(id, next) : () -> run(id, next));
		}
	}

	private synchronized Bulkhead.Admission admit(BulkheadId id, Call call) {
		return this.bulkheads.computeIfAbsent(id, this::newBulkhead).admit(call, System.nanoTime());
	}

	private Bulkhead<Call> newBulkhead(BulkheadId id) {
		int permits = (id.key() != null) ? Math.max(1, this.settings.concurrency() / 4) : this.settings.concurrency();
		// An outermost call may queue for a third of its timeout. After a longer wait, it
		// would often time out while running, which leaves its outcome unknown. A nested
		// call may wait longer, because rejecting it fails a keyed method that has
		// already done part of its work.
		boolean outermost = id.depth() == 0;
		Duration stallTimeout = outermost ? STALL_TIMEOUT : Bulkhead.MAX_STALL_TIMEOUT;
		Duration maxWait = outermost ? this.settings.timeout().dividedBy(3) : this.settings.timeout();
		int others = this.settings.concurrency() - permits;
		return new Bulkhead<>(permits, Math.max(permits, others), others, stallTimeout, maxWait);
	}

	private synchronized @Nullable Call release(BulkheadId id, Call call) {
		return Objects.requireNonNull(this.bulkheads.get(id)).release(call, System.nanoTime());
	}

	/**
	 * Fails a call that a bulkhead has rejected. A call that the owner's bulkhead rejects
	 * still holds the permit of its key, so this method releases that permit.
	 */
	private void refuse(BulkheadId id, Call call) {
		if (id.key() == null) {
			releasePermit(id.withKey(call.key()), call);
		}
		// Do not recommend a higher concurrency for writing transactions of one key. The
		// additional calls would only wait in the owner's KeyLimiter.
		boolean limitedAtOwner = id.key() != null && id.owner() != null && call.method().beginsWritingTransaction();
		String remedy = limitedAtOwner ? KeyLimiter.EXPLANATION
				: "Unless the log says that it cannot be reached, make the calls shorter or raise 'sm.calls.concurrency'";
		call.recordFailedAttempt(Reply.of(Outcome.REFUSED,
				this.settings.concurrency() + " calls" + ((id.key() != null) ? " for this key" : "")
						+ " are waiting already for "
						+ Objects.requireNonNullElse(id.owner(), "shards without an owner") + ". " + remedy));
		call.giveUp(null);
	}

	private void run(BulkheadId id, Call call) {
		Runnable end;
		try {
			end = attemptWhileOwnerStays(id.owner(), call);
		}
		catch (OwnerUnavailableException ex) {
			end = () -> call.giveUp(ex.getMessage());
		}
		catch (RuntimeException | Error ex) {
			end = () -> call.complete(null, ex);
		}
		// Release both permits before ending the call. Ending it runs the caller's
		// callbacks, which may wait for other calls that need these permits.
		releasePermit(id, call);
		releasePermit(id.withKey(call.key()), call);
		end.run();
	}

	/**
	 * Sends the call, and retries it with backoff until it has an outcome or its shard
	 * has another owner.
	 * @return the next step, such as ending the call or queuing it for the new owner. Run
	 * this step only after the call's permits have been released
	 */
	private Runnable attemptWhileOwnerStays(@Nullable Peer owner, Call call) {
		long firstAttemptAtNanos = System.nanoTime();
		for (int attempts = 0; call.isPending(); attempts++) {
			// Check the deadline here as well as in tick(). Otherwise an idempotent call
			// that its owner has just interrupted at the timeout would be retried, and
			// could hang there for another full timeout.
			if (call.isOverdue(System.nanoTime())) {
				return () -> call.giveUp(OVERDUE);
			}
			if (!Objects.equals(ownerOf(call), owner)) {
				return () -> enqueue(call);
			}
			CompletableFuture<Reply> futureReply = (owner != null && call.method().returnsFuture())
					? this.futures.expect(owner, call) : null;
			Reply reply = attempt(owner, call);
			if (futureReply != null && reply.outcome() == Outcome.WAITING) {
				return () -> pollForFuture(Objects.requireNonNull(owner), call, futureReply);
			}
			if (futureReply != null) {
				futureReply.complete(reply);
			}
			Runnable end = processReply(owner, call, reply);
			if (end != null) {
				return end;
			}
			if (owner != null && reply.outcome() == Outcome.NOT_HERE) {
				this.owners.checkWorthRetrying(call.method().service(), call.shardId());
			}
			if (reply.outcome() == Outcome.STEP_ASIDE
					&& this.deferredCalls.size() / MAX_DEFERRED_PER_PERMIT < this.settings.concurrency()) {
				return () -> this.deferredCalls.add(call);
			}
			// Back off, but wake up immediately if the call times out or is cancelled.
			Futures.await(call.result(), backoff(attempts, System.nanoTime() - firstAttemptAtNanos));
		}
		return () -> call.giveUp(null);
	}

	/**
	 * Processes the reply to an attempt, and records the failure if there is one.
	 * @return the step that ends the call, or {@code null} if the call should be retried
	 */
	private @Nullable Runnable processReply(@Nullable Peer owner, Call call, Reply reply) {
		Outcome outcome = reply.outcome();
		if (outcome == Outcome.THREW) {
			return () -> call.complete(null, this.exceptions.read(reply.body()));
		}
		if (outcome == Outcome.RETURNED) {
			return () -> completeWithResult(call, Objects.requireNonNull(owner), reply);
		}
		call.recordFailedAttempt(reply);
		// Guarantee R3: after an unknown outcome, only an idempotent call is retried,
		// because the method may already have run.
		boolean last = outcome == Outcome.REFUSED
				|| (outcome == Outcome.UNKNOWN && !call.recordUnknownOutcomeAndCheckRetry(owner));
		return last ? () -> call.giveUp(null) : null;
	}

	/**
	 * Polls the owner for the result of an incomplete future that the method has
	 * returned. In the meantime, the call holds no permit and needs no thread of its own.
	 */
	private void pollForFuture(Peer owner, Call call, CompletableFuture<Reply> futureReply) {
		call.recordIncompleteFuture();
		futureReply.thenAcceptAsync((reply) -> {
			Runnable end = processReply(owner, call, reply);
			if (end != null) {
				end.run();
			}
			else {
				this.deferredCalls.add(call);
			}
		}, this.threads);
		this.futures.startPoll(owner);
	}

	/**
	 * Returns the backoff before the next attempt at the same owner. The backoff is short
	 * during the first second, because a handoff usually ends within that time. Later, it
	 * grows to a twentieth of the time spent so far, up to a maximum. While the
	 * coordination store is down, former owners reject every call, and retries with a
	 * short backoff would saturate the CPUs.
	 * @param waitedNanos the nanoseconds since the first attempt at this owner
	 */
	static Duration backoff(int retries, long waitedNanos) {
		long maxNanos = Math.min(Math.max(HANDOFF_BACKOFF_NANOS, waitedNanos / 20), MAX_BACKOFF_NANOS);
		return Duration.ofNanos(ExponentialBackoff.delay(INITIAL_BACKOFF_NANOS, maxNanos, retries));
	}

	private static void completeWithResult(Call call, Peer owner, Reply reply) {
		try {
			call.complete((call.method().kind() == KeyedMethod.Kind.FLUX)
					? new StreamClient.Stream(owner, reply.reason()) : call.method().readResult(reply.body()), null);
		}
		catch (RuntimeException | Error ex) {
			call.complete(null, call.method().resultLost(ex));
		}
	}

	private Reply attempt(@Nullable Peer owner, Call call) {
		if (owner == null) {
			this.owners.checkOwnerExpected(call.method().service(), call.shardId());
			return Reply.of(Outcome.NOT_HERE, "the shard has no owner that takes calls");
		}
		if (owner.isKnownUnreachable()) {
			return Reply.of(Outcome.REFUSED, owner + " cannot be reached. Keyed methods need a connection between the"
					+ " instances: let this host connect to that port, or correct that one's 'sm.peers.address'");
		}
		// Guarantee R3: only a failure to connect proves that the method has not run.
		// After any later I/O failure, the request may have arrived, so the outcome is
		// unknown.
		Outcome outcomeOnFailure = Outcome.NOT_HERE;
		try (Peer.Connection connection = owner.connect()) {
			outcomeOnFailure = Outcome.UNKNOWN;
			Reply reply = call.beginAttempt() ? connection.exchange(call.request())
					: Reply.of(Outcome.REFUSED, "it was given up");
			call.recordWaitAtOwner(reply.lockWaitNanos());
			return reply;
		}
		catch (IOException ex) {
			return Reply.of(outcomeOnFailure, owner + " cannot be reached (" + ex + ")");
		}
	}

	private @Nullable Peer ownerOf(Call call) {
		return this.owners.ownerOf(call.method().service(), call.shardId());
	}

	/**
	 * Fails the calls that have timed out, rejects the queued calls that may not wait any
	 * longer, and retries the deferred calls.
	 */
	void tick(long nowNanos) {
		List<Runnable> ends = new ArrayList<>();
		synchronized (this) {
			this.bulkheads.values().removeIf(Bulkhead::isEmpty);
			this.bulkheads
				.forEach((id, bulkhead) -> bulkhead.shed(nowNanos).forEach((call) -> ends.add(() -> refuse(id, call))));
		}
		for (Call call : this.pendingCalls) {
			if (call.isOverdue(nowNanos)) {
				ends.add(() -> call.giveUp(OVERDUE));
			}
		}
		List<Call> retries = new ArrayList<>();
		this.deferredCalls.drainTo(retries);
		if (!retries.isEmpty()) {
			this.threads.execute(() -> retries.forEach(this::enqueue));
		}
		if (!ends.isEmpty()) {
			// Ending a call runs its caller's callbacks, which must not block the timer.
			this.threads.execute(() -> ends.forEach(Runnable::run));
		}
	}

	void close() {
		this.pendingCalls.forEach((call) -> call.giveUp("this instance has stopped"));
	}

	/**
	 * Identifies a bulkhead. Each nesting depth has its own bulkheads. Otherwise outer
	 * calls could hold all permits, and deadlock with the nested calls that they wait
	 * for.
	 *
	 * @param owner the owner, or {@code null} for shards without an owner
	 * @param key the key, or {@code null} for the bulkhead that all keys of the owner
	 * share
	 */
	private record BulkheadId(@Nullable Peer owner, int depth, CurrentShard.@Nullable Key key) {

		BulkheadId withKey(CurrentShard.@Nullable Key key) {
			return new BulkheadId(this.owner, this.depth, key);
		}

	}

}
