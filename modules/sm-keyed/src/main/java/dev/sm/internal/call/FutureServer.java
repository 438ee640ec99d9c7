package dev.sm.internal.call;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

import dev.sm.call.OutcomeUnknownException;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.jdbc.Batches;
import dev.sm.internal.ownership.Permits.Permit;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.internal.peer.Request;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * The owner's side of waiting futures: those that a keyed method has returned before they
 * were complete, also as a {@code Mono}. Such a call is answered with
 * {@link Outcome#WAITING}, and its caller fetches the replies of all its futures with one
 * long poll. So a future holds no thread, no connection and no place in a bulkhead, which
 * the call that completes it may need. It does keep its shard's permit, so that a handoff
 * waits for it. Thread-safe.
 */
final class FutureServer {

	/** The target of a poll, whose body is the caller's id. */
	static final String POLL = "futures";

	/** The header with the caller's id, which each call has. */
	static final String CALLER_HEADER = "caller";

	/** The header with the id under which the caller expects a future's reply. */
	static final String ID_HEADER = "future";

	/** How many futures of one method may wait, for each of 'sm.calls.concurrency'. */
	private static final int WAITING_PER_PERMIT = 64;

	private static final Duration LONG_POLL_TIMEOUT = Duration.ofSeconds(1);

	/** By shard and key. Guarded by this. */
	private final Map<Shard, Map<String, List<Waiting>>> waiting = new HashMap<>();

	/** How many futures of each method wait. Guarded by this. */
	private final Map<String, Integer> counts = new HashMap<>();

	/** The replies that each caller has not fetched yet. Guarded by this. */
	private final Map<String, List<Unfetched>> outboxes = new HashMap<>();

	private final Executor threads;

	private final Calls.Settings settings;

	FutureServer(Executor threads, Calls.Settings settings) {
		this.threads = threads;
		this.settings = settings;
	}

	/**
	 * Whether a method has too many waiting futures, in all or for one key. Each method
	 * has its own limit, so that commands cannot keep out their answers.
	 */
	synchronized boolean isFull(KeyedMethod method, Shard shard, String key) {
		long limit = (long) WAITING_PER_PERMIT * this.settings.concurrency();
		return this.counts.getOrDefault(method.id(), 0) >= limit
				|| waitingFor(shard, key).stream().filter((each) -> each.isOf(method)).count() >= limit / 4;
	}

	synchronized boolean hasAny(Shard shard) {
		return this.waiting.containsKey(shard);
	}

	/**
	 * Whether a handoff should admit a call, because it may complete a future of its key.
	 * A call that returns a future itself could prolong the handoff for ever. So it is
	 * admitted only for futures from before the handoff, and not if it is one more of
	 * their kind.
	 */
	synchronized boolean mayComplete(KeyedMethod method, Shard shard, String key) {
		List<Waiting> futures = waitingFor(shard, key).stream()
			.filter((each) -> !method.returnsFuture() || each.call().permit().isFromBeforeDrain())
			.toList();
		return !futures.isEmpty() && futures.stream().noneMatch((each) -> each.isOf(method));
	}

	private List<Waiting> waitingFor(Shard shard, String key) {
		return this.waiting.getOrDefault(shard, Map.of()).getOrDefault(key, List.of());
	}

	/**
	 * Takes over a call that has returned a future, and closes it at the end.
	 * @param deadlineNanos when the future is cancelled, by the monotonic clock
	 * @param toReply turns the future's value or failure into the reply
	 * @return the immediate reply to the request
	 */
	Reply trackFuture(Request request, OpenCall call, CompletableFuture<?> future, long deadlineNanos,
			BiFunction<@Nullable Object, @Nullable Throwable, Reply> toReply) {
		Permit permit = call.permit().duplicate();
		Waiting entry = new Waiting(call, deadlineNanos);
		add(entry);
		CompletableFuture<Reply> reply = entry.outcome().handle((value, failure) -> {
			// As for any call, a former owner reports no result. An unknown outcome also
			// lets an idempotent call that was cut off go to the next object.
			boolean valid = future.isDone() ? permit.isValid() : call.isValid();
			remove(entry);
			if (future.isDone()) {
				call.result().close();
			}
			else {
				this.threads.execute(() -> call.close(() -> future.cancel(false)));
			}
			Reply known = toReply.apply(value, failure);
			return valid ? known : Reply.of(Outcome.UNKNOWN,
					"the shard left its owner, or the key's live object was closed, during the call");
		}).exceptionally(CallHandler::answerLost);
		future.whenComplete((value, failure) -> {
			if (failure != null) {
				entry.outcome().completeExceptionally(Futures.unwrap(failure));
			}
			else {
				entry.completeAfterCommit(value);
			}
		});
		call.result().cutOff().thenRun(() -> entry.giveUp("before it was cut off"));
		// The id is missing if the method returns no future in the caller's release of
		// the application. Such a caller does not poll.
		String id = request.headers().get(ID_HEADER);
		if (reply.isDone() || id == null) {
			try (permit) {
				return reply.join();
			}
		}
		String caller = Objects.requireNonNull(request.headers().get(CALLER_HEADER));
		reply.thenAccept((done) -> post(caller, new Unfetched(new Completion(id, done), permit, System.nanoTime())));
		return Reply.of(Outcome.WAITING, "");
	}

	private synchronized void add(Waiting entry) {
		this.counts.merge(entry.call().method().id(), 1, Integer::sum);
		this.waiting.computeIfAbsent(entry.call().permit().shard(), (absent) -> new HashMap<>())
			.computeIfAbsent(entry.call().key(), (absent) -> new ArrayList<>())
			.add(entry);
	}

	private synchronized void remove(Waiting entry) {
		this.counts.merge(entry.call().method().id(), -1, Integer::sum);
		this.waiting.computeIfPresent(entry.call().permit().shard(), (shard, byKey) -> {
			byKey.computeIfPresent(entry.call().key(), (key, all) -> {
				all.remove(entry);
				return all.isEmpty() ? null : all;
			});
			return byKey.isEmpty() ? null : byKey;
		});
	}

	private synchronized void post(String caller, Unfetched reply) {
		this.outboxes.computeIfAbsent(caller, (absent) -> new ArrayList<>()).add(reply);
		notifyAll();
	}

	Reply poll(Request request) throws InterruptedException {
		List<Unfetched> replies = take(new String(request.body(), StandardCharsets.UTF_8));
		replies.forEach((reply) -> reply.permit().close());
		return new Reply(Outcome.RETURNED,
				JsonMapper.shared().writeValueAsBytes(replies.stream().map(Unfetched::completion).toList()));
	}

	private synchronized List<Unfetched> take(String caller) throws InterruptedException {
		long deadlineNanos = System.nanoTime() + LONG_POLL_TIMEOUT.toNanos();
		while (!this.outboxes.containsKey(caller) && deadlineNanos - System.nanoTime() > 0) {
			TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
		}
		List<Unfetched> all = Objects.requireNonNullElse(this.outboxes.remove(caller), List.of());
		List<Unfetched> first = Batches.first(all, all.size(), Batches.MAX_BYTES,
				(each) -> each.completion().reply().body().length);
		if (first.size() < all.size()) {
			this.outboxes.put(caller, new ArrayList<>(all.subList(first.size(), all.size())));
		}
		return first;
	}

	/** Ends the futures that are overdue, or whose shard has left. */
	void tick(long nowNanos) {
		for (Waiting entry : all()) {
			entry.call().cutOffIfShardLeft();
			if (nowNanos - entry.deadlineNanos() >= 0) {
				entry.giveUp("within 'sm.calls.timeout'");
			}
		}
		expireReplies(nowNanos);
	}

	/**
	 * A caller that has gone must neither hold up a handoff, nor leave its replies here.
	 */
	private synchronized void expireReplies(long nowNanos) {
		for (List<Unfetched> replies : this.outboxes.values()) {
			for (Unfetched reply : replies) {
				if (nowNanos - reply.postedAtNanos() > LONG_POLL_TIMEOUT.toNanos()) {
					reply.permit().close();
				}
			}
			replies.removeIf((reply) -> nowNanos - reply.postedAtNanos() > this.settings.timeout().toNanos());
		}
		this.outboxes.values().removeIf(List::isEmpty);
	}

	private synchronized List<Waiting> all() {
		return this.waiting.values()
			.stream()
			.flatMap((byKey) -> byKey.values().stream())
			.flatMap(List::stream)
			.toList();
	}

	void close() {
		all().forEach((entry) -> entry.call().result().cutOff().complete(true));
	}

	/** The reply of one future, as a poll carries it. */
	record Completion(String id, Reply reply) {
	}

	/**
	 * A reply in an outbox. It keeps the permit, or an instance that stops could close
	 * its port before the caller has fetched the reply.
	 */
	private record Unfetched(Completion completion, Permit permit, long postedAtNanos) {
	}

	/**
	 * A future that waits.
	 */
	private static final class Waiting {

		private final OpenCall call;

		private final long deadlineNanos;

		/** Completes as the application's future does, unless sm gives up first. */
		private final CompletableFuture<@Nullable Object> outcome = new CompletableFuture<>();

		Waiting(OpenCall call, long deadlineNanos) {
			this.call = call;
			this.deadlineNanos = deadlineNanos;
		}

		OpenCall call() {
			return this.call;
		}

		long deadlineNanos() {
			return this.deadlineNanos;
		}

		CompletableFuture<@Nullable Object> outcome() {
			return this.outcome;
		}

		boolean isOf(KeyedMethod method) {
			return this.call.method().equals(method);
		}

		void completeAfterCommit(@Nullable Object value) {
			PendingCommit.watchCurrentTransaction().thenAccept((committed) -> {
				if (committed) {
					this.outcome.complete(value);
				}
				else {
					giveUp("that has committed");
				}
			});
		}

		void giveUp(String when) {
			this.outcome.completeExceptionally(new OutcomeUnknownException("The keyed method gave no result " + when));
		}

	}

}
