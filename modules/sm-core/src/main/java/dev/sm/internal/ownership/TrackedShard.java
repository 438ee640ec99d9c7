package dev.sm.internal.ownership;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * The view of a shard that one run of a job, one keyed call or one listener receives. It
 * remembers whether {@link #held()} has returned false, on any thread. A run that has
 * seen the loss may have stopped early, and is repeated. Each piece of work has its own
 * view, so that a call that sees the loss does not cause a run to be repeated.
 * Thread-safe.
 */
public final class TrackedShard implements Shard {

	private final ManagedShard shard;

	private volatile boolean lossSeen;

	public TrackedShard(ManagedShard shard) {
		this.shard = shard;
	}

	ManagedShard shard() {
		return this.shard;
	}

	@Override
	public String id() {
		return this.shard.id();
	}

	@Override
	public String service() {
		return this.shard.service();
	}

	@Override
	public @Nullable String task() {
		return this.shard.task();
	}

	@Override
	public long epoch() {
		return this.shard.epoch();
	}

	@Override
	public boolean held() {
		if (this.shard.checkHeldAndRecordLoss(this)) {
			return true;
		}
		this.lossSeen = true;
		return false;
	}

	@Override
	public void restart() {
		this.shard.restart();
	}

	/**
	 * Whether the work may have found the shard lost: through this view, or through
	 * another object for the same shard, such as one that the handler or an earlier run
	 * has kept.
	 */
	public boolean hasSeenLoss() {
		return this.lossSeen || this.shard.hasSeenLoss();
	}

	@Override
	public boolean equals(@Nullable Object other) {
		return this.shard.equals(other);
	}

	@Override
	public int hashCode() {
		return this.shard.hashCode();
	}

	@Override
	public String toString() {
		return this.shard.toString();
	}

}
