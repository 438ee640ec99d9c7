package dev.sm.internal.call;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

import dev.sm.internal.call.FutureServer.Completion;
import dev.sm.internal.peer.Peer;
import dev.sm.internal.peer.Reply;
import dev.sm.internal.peer.Reply.Outcome;
import dev.sm.internal.peer.Request;
import tools.jackson.databind.json.JsonMapper;

/**
 * The caller's side of waiting futures; see {@link FutureServer}. One thread polls each
 * owner for as long as replies are expected from it. Thread-safe.
 */
final class FutureClient {

	private final String callerId = UUID.randomUUID().toString();

	/** The expected replies, by owner and id. Guarded by this. */
	private final Map<Peer, Map<String, CompletableFuture<Reply>>> expected = new HashMap<>();

	/** The owners that a thread is polling. Guarded by this. */
	private final Set<Peer> polled = new HashSet<>();

	private final Executor threads;

	private long lastId;

	FutureClient(Executor threads) {
		this.threads = threads;
	}

	String callerId() {
		return this.callerId;
	}

	/**
	 * Gives a call's request an id, and returns the future of the reply that a poll may
	 * bring for it. Call it before the request is sent, because that reply can overtake
	 * {@link Outcome#WAITING}. Complete the future if it is not needed.
	 */
	synchronized CompletableFuture<Reply> expect(Peer owner, Call call) {
		this.lastId++;
		String id = Long.toString(this.lastId);
		call.request().headers().put(FutureServer.ID_HEADER, id);
		CompletableFuture<Reply> reply = new CompletableFuture<>();
		this.expected.computeIfAbsent(owner, (absent) -> new HashMap<>()).put(id, reply);
		reply.whenComplete((done, failure) -> forget(owner, id));
		// A call that times out or is cancelled must not keep the poll going.
		call.result().whenComplete((value, failure) -> reply.complete(Reply.of(Outcome.UNKNOWN, "it was given up")));
		return reply;
	}

	private synchronized void forget(Peer owner, String id) {
		this.expected.computeIfPresent(owner,
				(same, replies) -> (replies.remove(id) != null && replies.isEmpty()) ? null : replies);
	}

	/** Starts a poll if replies are expected from an owner, and none is under way. */
	synchronized void startPoll(Peer owner) {
		if (this.expected.containsKey(owner) && this.polled.add(owner)) {
			this.threads.execute(() -> poll(owner));
		}
	}

	private void poll(Peer owner) {
		try {
			Reply reply = owner
				.exchange(new Request(FutureServer.POLL, Map.of(), this.callerId.getBytes(StandardCharsets.UTF_8)));
			if (reply.outcome() != Outcome.RETURNED) {
				throw new IOException(reply.reason());
			}
			for (Completion completion : JsonMapper.shared().readValue(reply.body(), Completion[].class)) {
				deliver(owner, completion);
			}
		}
		catch (IOException | RuntimeException ex) {
			// The failed poll may have carried the reply of any of them.
			failAll(owner, Reply.of(Outcome.UNKNOWN, owner + " cannot be reached (" + ex + ")"));
		}
		finally {
			synchronized (this) {
				this.polled.remove(owner);
				startPoll(owner);
			}
		}
	}

	private synchronized void deliver(Peer owner, Completion completion) {
		CompletableFuture<Reply> reply = this.expected.getOrDefault(owner, Map.of()).get(completion.id());
		if (reply != null) {
			reply.complete(completion.reply());
		}
	}

	private synchronized void failAll(Peer owner, Reply failure) {
		List.copyOf(this.expected.getOrDefault(owner, Map.of()).values()).forEach((reply) -> reply.complete(failure));
	}

}
