package dev.sm.internal.ownership.participant;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

import dev.sm.internal.ownership.view.NextDeadline;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the handler calls that {@link LocalShards} has in progress, and limits their
 * number, so that one step does not have to begin 100,000 ownerships.
 */
final class HandlerCalls {

	private static final int MAX_CALLS = 5000;

	/**
	 * No pause ends while so many calls are in progress. Each retry has a thread of its
	 * own, and may hang, so the rest of the room is kept for healthy shards.
	 */
	private static final int MAX_CALLS_FOR_RETRIES = 1000;

	private final Map<Long, LocalShard> invocations = new HashMap<>();

	/** The shards that have nothing to do until a call returns or times out. */
	private final Set<LocalShard> waiting = new LinkedHashSet<>();

	/** The earliest time at which the call of a waiting shard times out. */
	private OptionalLong nextDeadlineNanos = OptionalLong.empty();

	/** Whether the desired state of a waiting shard has changed since the last check. */
	private boolean desiredStateChanged;

	boolean hasRoom() {
		return this.invocations.size() < MAX_CALLS;
	}

	int roomForRetries() {
		return MAX_CALLS_FOR_RETRIES - this.invocations.size();
	}

	void began(long invocationId, LocalShard local) {
		this.invocations.put(invocationId, local);
	}

	/** Starts the timeout of a call that has got a thread. */
	void started(long invocationId, long nowNanos) {
		LocalShard local = this.invocations.get(invocationId);
		if (local == null) {
			return;
		}
		local.started(nowNanos);
		NextDeadline deadline = new NextDeadline(nowNanos);
		local.wake(deadline);
		deadline.earliestNanos().ifPresent((deadlineNanos) -> {
			if (this.nextDeadlineNanos.isEmpty() || deadlineNanos - this.nextDeadlineNanos.getAsLong() < 0) {
				this.nextDeadlineNanos = OptionalLong.of(deadlineNanos);
			}
		});
	}

	/**
	 * Notes the end of a call.
	 * @return its shard, or {@code null} if it is not one of these calls
	 */
	@Nullable LocalShard endCall(long invocationId) {
		LocalShard local = this.invocations.remove(invocationId);
		if (local != null) {
			this.waiting.remove(local);
		}
		return local;
	}

	void addWaiting(LocalShard local) {
		this.waiting.add(local);
	}

	int waitingCount() {
		return this.waiting.size();
	}

	void markDesiredStateChanged() {
		this.desiredStateChanged = true;
	}

	/**
	 * Advances the waiting shards, but only if a timeout is due or a desired state has
	 * changed. So most steps do not have to visit them.
	 */
	void checkWaiting(long nowNanos, Consumer<String> onAdvanced) {
		if (!this.desiredStateChanged
				&& (this.nextDeadlineNanos.isEmpty() || nowNanos - this.nextDeadlineNanos.getAsLong() < 0)) {
			return;
		}
		this.desiredStateChanged = false;
		NextDeadline nextTimeout = new NextDeadline(nowNanos);
		for (LocalShard local : this.waiting) {
			local.advance(nowNanos);
			local.wake(nextTimeout);
			onAdvanced.accept(local.id());
		}
		this.nextDeadlineNanos = nextTimeout.earliestNanos();
	}

	void wake(NextDeadline wakeUp) {
		this.nextDeadlineNanos.ifPresent(wakeUp::at);
	}

}
