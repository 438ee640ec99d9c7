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
 * The caller's side of calls. It sends each call to the owner of its key, and to the next
 * owner if the shard moves. A call is retried only if it has certainly not run, or if it
 * is idempotent. Attempts block sm's own threads, whose number a {@link Bulkhead} for
 * each owner limits. Before that, a call needs a permit of a smaller bulkhead for its
 * key, so that a hot key cannot take all permits of its owner. Thread-safe.
 */
final class CallClient {

	private static final long INITIAL_BACKOFF = Duration.ofMillis(2).toNanos();

	private static final long HANDOFF_BACKOFF = Duration.ofMillis(50).toNanos();

	private static final long MAX_BACKOFF = Duration.ofMillis(500).toNanos();

	/**
	 * The least time for which an owner must answer no call to count as stalled. Its
	 * bulkhead then refuses the calls beyond its backlog.
	 */
	private static final Duration STALL_TIMEOUT = Duration.ofSeconds(1);

	/** How many calls may step aside, for each of 'sm.calls.concurrency'. */
	private static final int ASIDE_PER_PERMIT = 8;

	private static final String OVERDUE = "'sm.calls.timeout' has passed";

	private final Owners owners;

	private final ExceptionCodec exceptions;

	private final Executor threads;

	private final Calls.Settings settings;

	/** Created on demand, and removed by the next tick once unused. Guarded by this. */
	private final Map<BulkheadId, Bulkhead<Call>> bulkheads = new HashMap<>();

	/** The calls without a result yet, which a timeout or the shutdown must end. */
	private final Set<Call> pendingCalls = ConcurrentHashMap.newKeySet();

	/** The calls that wait without a permit, until the next tick sends them again. */
	private final BlockingQueue<Call> steppedAside = new LinkedBlockingQueue<>();

	private final FutureClient futures;

	CallClient(Owners owners, ExceptionCodec exceptions, Executor threads, Calls.Settings settings) {
		this.futures = new FutureClient(threads);
		this.owners = owners;
		this.exceptions = exceptions;
		this.threads = threads;
		this.settings = settings;
	}

	/** Begins a call, and returns it at once. */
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

	/** Asks a bulkhead for a permit, without blocking, and acts on its decision. */
	private void acquirePermit(BulkheadId id, Call call) {
		switch (admit(id, call)) {
			case RUN -> onPermitAcquired(id, call);
			case REFUSE -> refuse(id, call);
			case WAIT -> {
				// the call goes on when an earlier one releases its permit
			}
		}
	}

	/**
	 * Takes the next step: from the key's bulkhead to the owner's, and from there to a
	 * thread that sends the call.
	 */
	private void onPermitAcquired(BulkheadId id, Call call) {
		if (id.key() != null) {
			acquirePermit(id.withKey(null), call);
		}
		else {
			this.threads.execute(() -> run(id, call));
		}
	}

	/** Releases a call's permit, and resumes the waiting call that gets it. */
	private void releasePermit(BulkheadId id, Call call) {
		Call next = release(id, call);
		if (next != null) {
			// Resume it on another thread. If it is refused, it releases its permit too,
			// and on this thread a long queue would overflow the stack.
			this.threads.execute((id.key() != null) ? () -> onPermitAcquired(id, next) : () -> run(id, next));
		}
	}

	private synchronized Bulkhead.Admission admit(BulkheadId id, Call call) {
		return this.bulkheads.computeIfAbsent(id, this::newBulkhead).admit(call, System.nanoTime());
	}

	private Bulkhead<Call> newBulkhead(BulkheadId id) {
		int permits = (id.key() != null) ? Math.max(1, this.settings.concurrency() / 4) : this.settings.concurrency();
		// An outermost call may queue for a third of its timeout. After a longer wait it
		// would often time out while it runs, with an unknown outcome. A nested call may
		// wait longer, because its refusal fails a keyed method that is half done.
		boolean outermost = id.depth() == 0;
		Duration stallTimeout = outermost ? STALL_TIMEOUT : Bulkhead.MAX_STALL_TIMEOUT;
		Duration maxWait = outermost ? this.settings.timeout().dividedBy(3) : this.settings.timeout();
		return new Bulkhead<>(permits, this.settings.concurrency() - permits, stallTimeout, maxWait);
	}

	private synchronized @Nullable Call release(BulkheadId id, Call call) {
		return Objects.requireNonNull(this.bulkheads.get(id)).release(call, System.nanoTime());
	}

	/**
	 * Fails a call that a bulkhead has rejected. If that was the owner's bulkhead, the
	 * call still holds the permit of its key, and releases it.
	 */
	private void refuse(BulkheadId id, Call call) {
		if (id.key() == null) {
			releasePermit(id.withKey(call.key()), call);
		}
		// More permits would only let these calls wait at the owner's KeyLimiter.
		boolean limitedAtOwner = id.key() != null && id.owner() != null && call.method().beginsWritingTransaction();
		String remedy = limitedAtOwner ? KeyLimiter.EXPLANATION
				: "Unless the log says that it cannot be reached, make the calls shorter or raise 'sm.calls.concurrency'";
		call.attemptFailed(Reply.of(Outcome.REFUSED,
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
		// Release both permits before the call ends. Its end runs the caller's callbacks,
		// which may wait for other calls that need these permits.
		releasePermit(id, call);
		releasePermit(id.withKey(call.key()), call);
		end.run();
	}

	/**
	 * Sends the call, and retries it with backoff until it has an outcome or its shard
	 * has another owner. Returns the step that ends the call, or queues it for the new
	 * owner. That step must run after the call's permits are released.
	 */
	private Runnable attemptWhileOwnerStays(@Nullable Peer owner, Call call) {
		long begun = System.nanoTime();
		for (int attempts = 0; call.isPending(); attempts++) {
			// Do not wait for the tick. An idempotent call that its owner has just
			// interrupted would be repeated, and hang for another timeout.
			if (call.isOverdue(System.nanoTime())) {
				return () -> call.giveUp(OVERDUE);
			}
			if (!Objects.equals(ownerOf(call), owner)) {
				return () -> enqueue(call);
			}
			CompletableFuture<Reply> later = (owner != null && call.method().returnsFuture())
					? this.futures.expect(owner, call) : null;
			Reply reply = attempt(owner, call);
			if (later != null && reply.outcome() == Outcome.WAITING) {
				return () -> awaitFuture(Objects.requireNonNull(owner), call, later);
			}
			if (later != null) {
				later.complete(reply);
			}
			Runnable end = endOf(owner, call, reply);
			if (end != null) {
				return end;
			}
			if (reply.outcome() == Outcome.NOT_HERE) {
				call.foundNoOwner(System.nanoTime());
			}
			if (owner != null && reply.outcome() == Outcome.NOT_HERE) {
				this.owners.checkWorthRepeating(call.method().service(), call.shardId());
			}
			if (reply.outcome() == Outcome.STEP_ASIDE
					&& this.steppedAside.size() / ASIDE_PER_PERMIT < this.settings.concurrency()) {
				return () -> this.steppedAside.add(call);
			}
			// back off, but wake up at once if the call times out or is cancelled
			Futures.await(call.result(), backoff(attempts, System.nanoTime() - begun));
		}
		return () -> call.giveUp(null);
	}

	/** Returns the step that ends a call after a reply, or {@code null} to try again. */
	private @Nullable Runnable endOf(@Nullable Peer owner, Call call, Reply reply) {
		Outcome outcome = reply.outcome();
		if (outcome == Outcome.THREW) {
			return () -> call.complete(null, this.exceptions.read(reply.body()));
		}
		if (outcome == Outcome.RETURNED) {
			return () -> completeWithResult(call, Objects.requireNonNull(owner), reply);
		}
		call.attemptFailed(reply);
		boolean last = outcome == Outcome.REFUSED || (outcome == Outcome.UNKNOWN && !call.mayRepeat(owner));
		return last ? () -> call.giveUp(null) : null;
	}

	/**
	 * Lets a call wait for the reply of its future, with neither a permit nor a thread.
	 */
	private void awaitFuture(Peer owner, Call call, CompletableFuture<Reply> later) {
		call.futureWaits();
		later.thenAcceptAsync((reply) -> {
			Runnable end = endOf(owner, call, reply);
			if (end != null) {
				end.run();
			}
			else {
				this.steppedAside.add(call);
			}
		}, this.threads);
		this.futures.startPoll(owner);
	}

	/**
	 * Returns the pause before the next attempt at the same owner. It is short in the
	 * first second, where a handoff usually ends, and then a twentieth of the time spent
	 * so far. While the store is down, every waiting call is turned away by its former
	 * owner, and with short pauses those attempts alone would use up the processors.
	 * @param waited the nanoseconds since the first attempt at this owner
	 */
	static Duration backoff(int retries, long waited) {
		long max = Math.min(Math.max(HANDOFF_BACKOFF, waited / 20), MAX_BACKOFF);
		return Duration.ofNanos(ExponentialBackoff.delay(INITIAL_BACKOFF, max, retries));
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
		// A failure to connect proves that nothing has run. After that, a failure leaves
		// open whether the request has arrived.
		Outcome outcomeOnFailure = Outcome.NOT_HERE;
		try (Peer.Connection connection = owner.connect()) {
			outcomeOnFailure = Outcome.UNKNOWN;
			Reply reply = call.beginAttempt() ? connection.exchange(call.request())
					: Reply.of(Outcome.REFUSED, "it was given up");
			call.waitedAtOwner(reply.lockWaitNanos());
			return reply;
		}
		catch (IOException ex) {
			return Reply.of(outcomeOnFailure, owner + " cannot be reached (" + ex + ")");
		}
	}

	private @Nullable Peer ownerOf(Call call) {
		return this.owners.ownerOf(call.method().service(), call.shardId());
	}

	/** Ends the calls that are overdue, and those that wait for a stalled owner. */
	void tick(long now) {
		List<Runnable> ends = new ArrayList<>();
		synchronized (this) {
			this.bulkheads.values().removeIf(Bulkhead::isEmpty);
			this.bulkheads
				.forEach((id, bulkhead) -> bulkhead.shed(now).forEach((call) -> ends.add(() -> refuse(id, call))));
		}
		for (Call call : this.pendingCalls) {
			if (call.isOverdue(now)) {
				ends.add(() -> call.giveUp(OVERDUE));
			}
		}
		List<Call> again = new ArrayList<>();
		this.steppedAside.drainTo(again);
		if (!again.isEmpty()) {
			this.threads.execute(() -> again.forEach(this::enqueue));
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
	 * @param owner {@code null} for shards that have none
	 * @param key {@code null} for the bulkhead that all keys share
	 */
	private record BulkheadId(@Nullable Peer owner, int depth, CurrentShard.@Nullable Key key) {

		BulkheadId withKey(CurrentShard.@Nullable Key key) {
			return new BulkheadId(this.owner, this.depth, key);
		}

	}

}
