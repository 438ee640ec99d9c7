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
 * number. The timeout of a call starts when the state machine requests it. Without a
 * limit, calls would time out while they are still waiting for a thread.
 */
final class HandlerCalls {

	private static final int MAX_CALLS = 1000;

	/**
	 * The higher limit for a handler that has finished a full batch between two steps.
	 */
	private static final int MAX_QUICK_CALLS = 5000;

	private final Map<Long, LocalShard> invocations = new HashMap<>();

	/** The shards that have nothing to do until a call returns or times out. */
	private final Set<LocalShard> waiting = new LinkedHashSet<>();

	/** The earliest time at which the call of a waiting shard times out. */
	private OptionalLong nextTimeout = OptionalLong.empty();

	/** Whether the desired state of a waiting shard has changed since the last check. */
	private boolean desiredStateChanged;

	private int limit = MAX_CALLS;

	private boolean limitReached;

	/** Sets the limit for the next batch of calls. */
	void adjustLimit() {
		if (hasRoom()) {
			this.limit = (this.limitReached && this.invocations.isEmpty()) ? MAX_QUICK_CALLS : MAX_CALLS;
			this.limitReached = false;
		}
	}

	/** Whether another call may start. If not, notes that the batch was full. */
	boolean hasRoom() {
		boolean room = this.invocations.size() < this.limit;
		this.limitReached |= !room;
		return room;
	}

	void began(long invocationId, LocalShard local) {
		this.invocations.put(invocationId, local);
	}

	/**
	 * Notes the end of a call.
	 * @return its shard, or {@code null} if it is not one of these calls
	 */
	@Nullable LocalShard ended(long invocationId) {
		LocalShard local = this.invocations.remove(invocationId);
		if (local != null) {
			this.waiting.remove(local);
		}
		return local;
	}

	void addWaiting(LocalShard local, long now) {
		this.waiting.add(local);
		NextDeadline nextTimeout = new NextDeadline(now);
		this.nextTimeout.ifPresent(nextTimeout::at);
		local.wake(nextTimeout);
		this.nextTimeout = nextTimeout.get();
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
	void checkWaiting(long now, Consumer<String> onAdvanced) {
		if (!this.desiredStateChanged && (this.nextTimeout.isEmpty() || now - this.nextTimeout.getAsLong() < 0)) {
			return;
		}
		this.desiredStateChanged = false;
		NextDeadline nextTimeout = new NextDeadline(now);
		for (LocalShard local : this.waiting) {
			local.advance(now);
			local.wake(nextTimeout);
			onAdvanced.accept(local.id());
		}
		this.nextTimeout = nextTimeout.get();
	}

	void wake(NextDeadline wakeUp) {
		this.nextTimeout.ifPresent(wakeUp::at);
	}

}
