package dev.sm.internal.ownership.participant;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

import dev.sm.internal.ownership.state.NextDeadline;
import org.jspecify.annotations.Nullable;

/**
 * Handler calls in progress, which limits their number: the timeout of a call starts with
 * its turn.
 */
final class HandlerCalls {

	private static final int MAX = 1000;

	/** The maximum after a turn in which all of as many calls returned at once. */
	private static final int MAX_QUICK = 5000;

	private final Map<Long, LocalShard> invocations = new HashMap<>();

	/** The shards that have nothing to do until a call returns or times out. */
	private final Set<LocalShard> waiting = new LinkedHashSet<>();

	/** The earliest time at which one of these calls times out. */
	private OptionalLong late = OptionalLong.empty();

	/** Whether something else is wanted of one of these shards. */
	private boolean changed;

	private int max = MAX;

	private boolean full;

	/** Starts a turn. */
	void turn() {
		if (isPossible()) {
			this.max = (this.full && this.invocations.isEmpty()) ? MAX_QUICK : MAX;
			this.full = false;
		}
	}

	/** Whether another call may start. */
	boolean isPossible() {
		boolean possible = this.invocations.size() < this.max;
		this.full |= !possible;
		return possible;
	}

	/** Notes the start of a call. */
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

	/** Adds a shard that waits for its call. */
	void await(LocalShard local, long now) {
		this.waiting.add(local);
		NextDeadline late = new NextDeadline(now);
		this.late.ifPresent(late::at);
		local.wake(late);
		this.late = late.get();
	}

	int size() {
		return this.waiting.size();
	}

	boolean isEmpty() {
		return this.waiting.isEmpty();
	}

	/** Notes that something else is wanted of a waiting shard. */
	void changed() {
		this.changed = true;
	}

	/** Looks at the waiting shards if a call has timed out, or is no longer wanted. */
	void watchOver(long now, Consumer<String> seen) {
		if (!this.changed && (this.late.isEmpty() || now - this.late.getAsLong() < 0)) {
			return;
		}
		this.changed = false;
		NextDeadline late = new NextDeadline(now);
		for (LocalShard local : this.waiting) {
			local.advance(now);
			local.wake(late);
			seen.accept(local.id());
		}
		this.late = late.get();
	}

	void wake(NextDeadline wakeUp) {
		this.late.ifPresent(wakeUp::at);
	}

}
