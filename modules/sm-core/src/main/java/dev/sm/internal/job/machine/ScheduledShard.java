package dev.sm.internal.job.machine;

import java.util.ArrayList;
import java.util.List;

import dev.sm.internal.ownership.ManagedShard;
import dev.sm.shard.Shard;

/**
 * A shard that this instance owns at one epoch, with its jobs. It lives from the shard's
 * add to its drop.
 */
final class ScheduledShard {

	final ManagedShard shard;

	/** The id of this instance, which is stored with each run in progress. */
	final String participant;

	/** The monotonic time at which this instance became the shard's owner. */
	final long ownedAtNanos;

	final List<ShardJob> jobs = new ArrayList<>();

	/**
	 * Tell a planned drop that it may go ahead. Called on reaching {@link Stage#ENDED}.
	 */
	final List<Runnable> quiesceCallbacks = new ArrayList<>();

	Stage stage = Stage.LOADING;

	/**
	 * The store revision of a write that this instance made after it got the shard (the
	 * barrier). Once it has read the store up to there, it knows all that earlier owners
	 * wrote before. {@code Long.MAX_VALUE} until that write is confirmed.
	 */
	long barrierRevision = Long.MAX_VALUE;

	/** The monotonic time at which the write of {@link #barrierRevision} was sent. */
	long barrierSentAtNanos;

	ScheduledShard(Shard shard, String participant, long ownedAtNanos) {
		this.participant = participant;
		this.shard = ManagedShard.of(shard);
		this.ownedAtNanos = ownedAtNanos;
	}

	boolean mayRun() {
		return this.stage == Stage.ACTIVE || this.stage == Stage.LEAVING;
	}

	enum Stage {

		/**
		 * No job runs yet, because this instance may not have read all progress that the
		 * previous owner stored.
		 */
		LOADING,

		/** The shard's jobs run normally. */
		ACTIVE,

		/** No run starts, and a drop is waiting for those in progress to end. */
		LEAVING,

		/** A planned drop is waiting until the store has the final progress. */
		SAVING,

		/** The shard is dropped or ready to be dropped, and no run starts any more. */
		ENDED

	}

}
