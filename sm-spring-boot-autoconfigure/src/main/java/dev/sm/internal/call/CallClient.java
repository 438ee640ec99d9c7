package dev.sm.internal.call;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.internal.call.Reply.Outcome;
import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.ownership.CurrentShard;
import org.jspecify.annotations.Nullable;

/**
 * The caller's end of calls. It takes each call to the owner of its key, and follows the
 * shard if that moves. A call is repeated only if it has certainly not run, unless it is
 * idempotent. All waiting happens on sm's threads, whose number a {@link Bulkhead} for
 * each owner limits. Before that, a call passes one for its key, so that a hot key leaves
 * most places to the others. Thread-safe.
 */
final class CallClient {

	private static final long FIRST_PAUSE = Duration.ofMillis(2).toNanos();

	private static final long LONGEST_PAUSE = Duration.ofMillis(50).toNanos();

	/** How long an owner may answer no call before waiting ones are refused. */
	private static final Duration PATIENCE = Duration.ofSeconds(1);

	private final Owners owners;

	private final ExceptionCodec exceptions;

	private final Executor threads;

	private final Calls.Settings settings;

	private final Map<Route, Bulkhead<Call>> bulkheads = new HashMap<>();

	private final Set<Call> open = ConcurrentHashMap.newKeySet();

	CallClient(Owners owners, ExceptionCodec exceptions, Executor threads, Calls.Settings settings) {
		this.owners = owners;
		this.exceptions = exceptions;
		this.threads = threads;
		this.settings = settings;
	}

	/** Begins a call, and returns it at once. */
	Call send(Call call) {
		this.open.add(call);
		call.result().whenComplete((value, failure) -> this.open.remove(call));
		enqueue(call);
		return call;
	}

	private void enqueue(Call call) {
		enter(new Route(ownerOf(call), call.depth(), call.key()), call);
	}

	private void enter(Route route, Call call) {
		switch (admit(route, call)) {
			case RUN -> proceed(route, call);
			case REFUSE -> refuse(route, call);
			case WAIT -> {
				// the end of an earlier call starts it
			}
		}
	}

	private void proceed(Route route, Call call) {
		if (route.key() != null) {
			enter(route.with(null), call);
		}
		else {
			this.threads.execute(() -> run(route, call));
		}
	}

	private void leave(Route route, Call call) {
		Call next = release(route, call);
		if (next != null) {
			// not on this thread, since each refusal of a long queue would nest the next
			this.threads.execute((route.key() != null) ? () -> proceed(route, next) : () -> run(route, next));
		}
	}

	private synchronized Bulkhead.Admission admit(Route route, Call call) {
		return this.bulkheads.computeIfAbsent(route, this::newBulkhead).admit(call, System.nanoTime());
	}

	private Bulkhead<Call> newBulkhead(Route route) {
		int permits = (route.key() != null) ? Math.max(1, this.settings.concurrency() / 4)
				: this.settings.concurrency();
		// A first call that has waited longer would too often time out while it runs. The
		// refusal of an inner one ends a method in the middle, so it is the last resort.
		boolean first = route.depth() == 0;
		return new Bulkhead<>(permits, this.settings.concurrency() - permits, first ? PATIENCE : Bulkhead.MAX_SILENCE,
				this.settings.timeout().dividedBy(first ? 3 : 1));
	}

	private synchronized @Nullable Call release(Route route, Call call) {
		return Objects.requireNonNull(this.bulkheads.get(route)).release(call, System.nanoTime());
	}

	private void refuse(Route route, Call call) {
		if (route.key() == null) {
			leave(route.with(call.key()), call);
		}
		call.attemptFailed(Reply.of(Outcome.REFUSED, this.settings.concurrency() + " calls"
				+ ((route.key() != null) ? " for this key" : "") + " are waiting already for "
				+ Objects.requireNonNullElse(route.owner(), "shards without an owner")
				+ ". Unless the log says that it cannot be reached, make the calls shorter or raise 'sm.calls.concurrency'"));
		call.giveUp(null);
	}

	private void run(Route route, Call call) {
		Runnable end;
		try {
			end = attemptWhileOwnerStays(route.owner(), call);
		}
		catch (OwnerUnavailableException ex) {
			end = () -> call.giveUp(ex.getMessage());
		}
		catch (RuntimeException | Error ex) {
			end = () -> call.complete(null, ex);
		}
		// first, because the end runs the caller's code, which may wait for other calls
		leave(route, call);
		leave(route.with(call.key()), call);
		end.run();
	}

	/** Returns what to do with the call once it has left its place in the bulkhead. */
	private Runnable attemptWhileOwnerStays(@Nullable Peer owner, Call call) {
		for (int attempts = 0; call.isOpen(); attempts++) {
			if (!Objects.equals(ownerOf(call), owner)) {
				return () -> enqueue(call);
			}
			Reply reply = attempt(owner, call);
			Outcome outcome = reply.outcome();
			if (outcome == Outcome.THREW) {
				return () -> call.complete(null, this.exceptions.read(reply.body()));
			}
			if (outcome == Outcome.RETURNED) {
				return () -> returned(call, Objects.requireNonNull(owner), reply);
			}
			call.attemptFailed(reply);
			if (outcome == Outcome.REFUSED || (outcome == Outcome.UNKNOWN && !call.mayRepeat(owner))) {
				break;
			}
			Futures.await(call.result(),
					Duration.ofNanos(ExponentialBackoff.delay(FIRST_PAUSE, LONGEST_PAUSE, attempts)));
		}
		return () -> call.giveUp(null);
	}

	private static void returned(Call call, Peer owner, Reply reply) {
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
			this.owners.checkAwaitable(call.method().service(), call.shardId());
			return Reply.of(Outcome.NOT_HERE, "the shard has no owner that takes calls");
		}
		if (owner.isCutOff()) {
			return Reply.of(Outcome.REFUSED, owner + " cannot be reached. Keyed methods need a connection between the"
					+ " instances: let this host connect to that port, or correct that one's 'sm.calls.address'");
		}
		Outcome ifItFails = Outcome.NOT_HERE;
		try (Peer.Connection connection = owner.connect()) {
			ifItFails = Outcome.UNKNOWN;
			return call.beginAttempt() ? connection.exchange(call.request())
					: Reply.of(Outcome.REFUSED, "it was given up");
		}
		catch (IOException ex) {
			return Reply.of(ifItFails, owner + " cannot be reached (" + ex + ")");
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
			this.bulkheads.forEach(
					(route, bulkhead) -> bulkhead.shed(now).forEach((call) -> ends.add(() -> refuse(route, call))));
		}
		this.open.stream()
			.filter((call) -> call.isOverdue(now))
			.forEach((call) -> ends.add(() -> call.giveUp("'sm.calls.timeout' has passed")));
		if (!ends.isEmpty()) {
			// on another thread, because they run the callers' code
			this.threads.execute(() -> ends.forEach(Runnable::run));
		}
	}

	void close() {
		this.open.forEach((call) -> call.giveUp("this instance has stopped"));
	}

	/**
	 * What calls share a bulkhead by. The depth is a part of it, because calls that fill
	 * one would otherwise wait for ever for the calls that they make themselves.
	 *
	 * @param owner {@code null} for shards that have none
	 * @param key {@code null} for the bulkhead that all keys share
	 */
	private record Route(@Nullable Peer owner, int depth, CurrentShard.@Nullable Key key) {

		Route with(CurrentShard.@Nullable Key key) {
			return new Route(this.owner, this.depth, key);
		}

	}

}
