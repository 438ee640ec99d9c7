package dev.sm.internal.coordination.raft;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

import dev.sm.coordination.CoordinationException;
import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.Futures;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.jspecify.annotations.Nullable;

/**
 * Request to the presumed leader, repeated until there is a response or a timeout. It may
 * arrive more than once: the state recognizes repeated commits, and other requests have
 * no effect the second time. Thread-safe.
 */
final class RaftCall {

	private static final Duration RETRY_DELAY = Duration.ofMillis(25);

	private static final Duration LEADER_CHECK_INTERVAL = Duration.ofMillis(100);

	private final RaftRequestExecutor executor;

	private final String name;

	private final byte[] message;

	private final long deadlineNanos;

	private final CompletableFuture<CommandResult> result = new CompletableFuture<>();

	private int attempts;

	private volatile String problem = "it was not sent yet";

	RaftCall(RaftRequestExecutor executor, String name, byte[] message) {
		this.executor = executor;
		this.name = name;
		this.message = message;
		this.deadlineNanos = System.nanoTime() + executor.requestTimeout().toNanos();
	}

	CompletableFuture<CommandResult> start() {
		if (!this.executor.later(this.executor.requestTimeout(), this::expire)) {
			this.result.completeExceptionally(this.executor.closedException());
			return this.result;
		}
		attempt();
		return this.result;
	}

	private void expire() {
		this.result.completeExceptionally(new CoordinationException(this.executor + " did not respond to '" + this.name
				+ "' within " + this.executor.requestTimeout() + ": " + this.problem));
	}

	/** Fails the request if it is not complete. */
	void abandon() {
		this.result.completeExceptionally(this.executor.closedException());
	}

	private synchronized void attempt() {
		if (this.result.isDone() || System.nanoTime() - this.deadlineNanos >= 0) {
			return;
		}
		String unavailableReason = this.executor.group().unavailableReason();
		RaftPeerId leader = (unavailableReason == null) ? this.executor.leader() : null;
		if (leader == null) {
			retry(this.attempts, (unavailableReason != null) ? unavailableReason : "the group currently has no leader");
			return;
		}
		this.attempts++;
		int attempt = this.attempts;
		this.executor.submit(leader, this.message, this.deadlineNanos)
			.whenComplete((reply, failure) -> onReply(attempt, leader, reply, failure));
		this.executor.later(LEADER_CHECK_INTERVAL, () -> watchLeader(attempt, leader));
	}

	/**
	 * Checks whether a slow leader is still running. A second request would only make it
	 * slower. But it may have stopped, and then the new leader gets the same request.
	 */
	private synchronized void watchLeader(int attempt, RaftPeerId leader) {
		if (attempt != this.attempts || this.result.isDone()) {
			return;
		}
		RaftPeerId present = this.executor.leader();
		if (present != null && !present.equals(leader)) {
			attempt();
			return;
		}
		this.problem = "'" + leader + "' has not responded";
		this.executor.later(LEADER_CHECK_INTERVAL, () -> watchLeader(attempt, leader));
	}

	private synchronized void retry(int attempt, String problem) {
		if (attempt == this.attempts && !this.result.isDone()) {
			this.problem = problem;
			if (!this.executor.later(RETRY_DELAY, this::attempt)) {
				abandon();
			}
		}
	}

	private void onReply(int attempt, RaftPeerId leader, @Nullable RaftClientReply reply, @Nullable Throwable failure) {
		Throwable problem = (failure != null) ? Futures.unwrap(failure) : null;
		if (reply != null && reply.isSuccess()) {
			succeed(reply);
			return;
		}
		if (problem == null && reply != null) {
			problem = reply.getException();
		}
		if (problem instanceof StateMachineException refusal) {
			this.result.completeExceptionally(
					new CoordinationException(this.executor + " refused '" + this.name + "': " + explain(refusal)));
			return;
		}
		retry(attempt, "'" + leader + "' returned: " + explain(problem));
	}

	private void succeed(RaftClientReply reply) {
		try {
			this.result.complete(Codec.outcome(reply.getMessage().getContent().toByteArray()));
		}
		catch (IOException | RuntimeException ex) {
			this.result.completeExceptionally(
					new CoordinationException("the response to '" + this.name + "' cannot be read", ex));
		}
	}

	static String explain(@Nullable Throwable problem) {
		if (problem == null) {
			return "nothing";
		}
		Throwable root = Causes.root(problem);
		String text = (root.getMessage() != null) ? root.getMessage() : root.getClass().getSimpleName();
		return text.lines().findFirst().orElse("");
	}

}
