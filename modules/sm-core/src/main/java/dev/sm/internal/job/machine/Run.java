package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;

import dev.sm.internal.ownership.ManagedShard;
import org.jspecify.annotations.Nullable;

/**
 * One call of a job's method for one shard. Its public methods are thread-safe.
 * <p>
 * A run that lasts longer than a second gets a lease, so that it can go on if this
 * instance loses the shard, as in a short outage of the coordination store. The lease is
 * written with the job's progress while the shard is still held. It expires
 * {@link #LEASE_DURATION} after the shard was last held or the last confirmed renewal was
 * requested, and at the run's timeout at the latest. The shard's next owner waits until
 * the progress shows the end of the run, or has not changed for longer than the lease.
 */
public final class Run {

	/**
	 * How long a run may go on without its shard or a renewal. That covers a one-minute
	 * outage of the store, plus the time to reconnect.
	 */
	public static final Duration LEASE_DURATION = Duration.ofSeconds(65);

	/**
	 * How much longer than the lease the next owner waits. It covers the drift between
	 * two clocks that are each 1 % off, so that two runs cannot overlap.
	 */
	static final long LEASE_MARGIN = Duration.ofMillis(1500).toNanos();

	/** A run that has lasted this long counts as a long run, and gets a lease. */
	static final long LONG_RUN_THRESHOLD = Duration.ofSeconds(1).toNanos();

	private static final long RENEWAL_INTERVAL = Duration.ofSeconds(5).toNanos();

	/** How long a run may go on after its interrupt before it is reported as stuck. */
	private static final long INTERRUPT_GRACE = Duration.ofSeconds(5).toNanos();

	final ShardJob shardJob;

	final ShardJob.Trigger trigger;

	/** The monotonic time of the run's start. */
	final long startedAt;

	/** The wall time of the run's start. */
	final Instant started;

	/**
	 * When the run times out. Once it is interrupted, this is instead the time from which
	 * it counts as ignoring the interrupt.
	 */
	private long deadlineAt;

	private volatile @Nullable Interruption interruption;

	/**
	 * The sequence number of the progress that last wrote or renewed the run's lease, or
	 * 0 if the run has asked for no lease.
	 */
	private long leaseSequence;

	/**
	 * Whether the store confirmed the lease while the shard was still held. Only then is
	 * the next owner sure to see it, and only then may the run go on without the shard.
	 */
	volatile boolean leased;

	/** Until when the run may go on without its shard, if it is {@link #leased}. */
	private long leaseEndsAt;

	private long leaseWrittenAt;

	private final Instant due;

	private final int attempt;

	private final Instant lastSuccess;

	Run(ShardJob shardJob, ShardJob.Trigger trigger, Time time, Instant due, int attempt, Instant lastSuccess) {
		this.shardJob = shardJob;
		this.trigger = trigger;
		this.startedAt = time.now();
		this.started = time.wall();
		this.deadlineAt = (job().timeout() != null) ? time.now() + job().timeout().toNanos() : Time.NEVER;
		this.due = due;
		this.attempt = attempt;
		this.lastSuccess = lastSuccess;
	}

	long deadlineAt() {
		return this.deadlineAt;
	}

	boolean isOverdue(long now) {
		return now >= this.deadlineAt;
	}

	/**
	 * Records an interrupt, and gives the run a grace period to end.
	 * @return {@code false} if it was interrupted before; the first reason then stays
	 */
	boolean markInterrupted(Interruption reason, long now) {
		if (this.interruption != null) {
			return false;
		}
		this.interruption = reason;
		this.deadlineAt = now + INTERRUPT_GRACE;
		return true;
	}

	/** Ends the grace period, so that a stuck run is reported only once. */
	void markStuck() {
		this.deadlineAt = Time.NEVER;
	}

	/**
	 * Moves the end of the lease forward if the shard is held or a renewal is confirmed.
	 * @return whether the run may go on, because it has its shard or a valid lease
	 */
	boolean extendLease(boolean held, long now) {
		if (held) {
			this.leased = isLeaseStored();
			this.leaseEndsAt = now + LEASE_DURATION.toNanos();
		}
		else if (now < this.leaseEndsAt && isLeaseStored()) {
			this.leaseEndsAt = Math.max(this.leaseEndsAt, this.leaseWrittenAt + LEASE_DURATION.toNanos());
		}
		return held || (this.leased && now < this.leaseEndsAt);
	}

	private boolean isLeaseStored() {
		return this.leaseSequence > 0 && this.shardJob.isStoredUpTo(this.leaseSequence);
	}

	/**
	 * Returns when to write the lease for the first time, or to renew it. It needs
	 * renewing only after the shard is lost.
	 */
	long nextLeaseWriteAt(boolean held) {
		if (this.leaseSequence == 0) {
			return this.startedAt + LONG_RUN_THRESHOLD;
		}
		return (!held && isLeaseStored()) ? this.leaseWrittenAt + RENEWAL_INTERVAL : Time.NEVER;
	}

	/** Returns when the lease needs a write or expires, whichever comes first. */
	long nextLeaseCheckAt(boolean held) {
		return Math.min(nextLeaseWriteAt(held), held ? Time.NEVER : this.leaseEndsAt);
	}

	/** Marks the job's progress as changed, so that its next write carries the lease. */
	void writeLease(long now) {
		this.shardJob.requireWrite();
		this.leaseSequence = this.shardJob.sequence();
		this.leaseWrittenAt = now;
	}

	/**
	 * An interrupted run whose shard is still held will end before the shard is released,
	 * so the next owner need not wait for its lease.
	 * @return whether the job's progress has changed
	 */
	boolean withdrawLeaseIfHeld() {
		if (this.leaseSequence == 0 || !shard().isValid()) {
			return false;
		}
		this.leaseSequence = 0;
		this.shardJob.requireWrite();
		return true;
	}

	/**
	 * Returns the length of the lease to store, which never reaches past the run's
	 * timeout; 0 if the run has asked for no lease.
	 */
	long leaseMillis(long now) {
		Duration timeout = job().timeout();
		long left = (timeout != null) ? timeout.minusNanos(now - this.startedAt).toMillis() : Long.MAX_VALUE;
		return (this.leaseSequence > 0) ? Math.max(1, Math.min(left, LEASE_DURATION.toMillis())) : 0;
	}

	/**
	 * Classifies the end of the run. An exception after the loss of the shard counts as
	 * an abort and not as a failure, because the loss probably caused it.
	 * @param held whether its shard was held when it ended
	 */
	public Outcome outcome(boolean threw, boolean held) {
		if (this.interruption == Interruption.TIMEOUT) {
			return Outcome.FAILURE;
		}
		boolean abortedByShardLoss = !held && (threw || !this.leased);
		if (this.interruption != null || abortedByShardLoss) {
			return Outcome.ABORTED;
		}
		return threw ? Outcome.FAILURE : Outcome.SUCCESS;
	}

	public Job job() {
		return this.shardJob.job;
	}

	public ManagedShard shard() {
		return this.shardJob.owned.shard;
	}

	public Instant due() {
		return this.due;
	}

	public int attempt() {
		return this.attempt;
	}

	public @Nullable Instant lastSuccess() {
		return this.lastSuccess.equals(Time.WALL_NONE) ? null : this.lastSuccess;
	}

	/** Returns why the run was interrupted, or {@code null} if it was not. */
	public @Nullable Interruption interruption() {
		return this.interruption;
	}

	/** Reason to interrupt a run. */
	public enum Interruption {

		TIMEOUT, NOT_HELD, SHUTDOWN

	}

	/** How a run has ended. */
	public enum Outcome {

		/**
		 * The method returned normally without an interrupt, while the run had its shard
		 * or a lease.
		 */
		SUCCESS,

		/** The method threw, or the run timed out. That uses up a retry. */
		FAILURE,

		/** The run lost its shard, or the application stopped. That uses no retry. */
		ABORTED

	}

}
