package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;

import dev.sm.internal.ownership.ManagedShard;
import org.jspecify.annotations.Nullable;

/**
 * One invocation of a job's method for one shard. The public methods are thread-safe.
 * <p>
 * A run that lasts longer than 1 second gets a lease, so that it can continue if this
 * instance loses the shard, for example in a short outage of the coordination store. The
 * lease is written with the job's progress while the shard is still held. The lease
 * expires {@link #LEASE_DURATION} after the shard was last held, or after the last
 * confirmed renewal was requested, whichever is later. It never lasts beyond the run's
 * timeout. The shard's next owner waits until the stored progress shows the end of the
 * run, or has not changed for longer than the lease.
 */
public final class Run {

	/**
	 * How long a run may continue after the loss of its shard without renewing its lease.
	 * The duration covers an outage of the store of 1 minute, plus the time to reconnect.
	 */
	public static final Duration LEASE_DURATION = Duration.ofSeconds(65);

	/**
	 * The extra time that the next owner waits after a lease has expired. The margin
	 * keeps two runs from overlapping even if the clock rates of both instances are off
	 * by 1%.
	 */
	static final long LEASE_MARGIN_NANOS = Duration.ofMillis(1500).toNanos();

	/** A run that has lasted this long counts as a long run, and gets a lease. */
	static final long LONG_RUN_THRESHOLD_NANOS = Duration.ofSeconds(1).toNanos();

	private static final long RENEWAL_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

	/** How long a run may continue after an interrupt before it is reported as stuck. */
	private static final long INTERRUPT_GRACE_NANOS = Duration.ofSeconds(5).toNanos();

	final ShardJob shardJob;

	final ShardJob.Trigger trigger;

	/** The monotonic time of the run's start. */
	final long startedAtNanos;

	/** The wall-clock time of the run's start. */
	final Instant started;

	/**
	 * When the run times out. After an interrupt, this field instead holds the end of the
	 * grace period, after which the run counts as stuck.
	 */
	private long deadlineNanos;

	private volatile @Nullable Interruption interruption;

	/**
	 * The sequence number of the job's progress that contains the latest write or renewal
	 * of the lease, or 0 if no lease has been requested.
	 */
	private long leaseSequence;

	/**
	 * Whether the store confirmed the lease while the shard was still held. Only such a
	 * lease is certain to be seen by the next owner, so only such a lease allows the run
	 * to continue after the loss of the shard.
	 */
	volatile boolean leased;

	/** When the lease expires. Relevant only if the run is {@link #leased}. */
	private long leaseEndsAtNanos;

	private long leaseWrittenAtNanos;

	private final Instant due;

	private final int attempt;

	private final Instant lastSuccess;

	Run(ShardJob shardJob, ShardJob.Trigger trigger, Time time, Instant due, int attempt, Instant lastSuccess) {
		this.shardJob = shardJob;
		this.trigger = trigger;
		this.startedAtNanos = time.nowNanos();
		this.started = time.wall();
		this.deadlineNanos = (job().timeout() != null) ? time.nowNanos() + job().timeout().toNanos() : Time.NEVER_NANOS;
		this.due = due;
		this.attempt = attempt;
		this.lastSuccess = lastSuccess;
	}

	long deadlineNanos() {
		return this.deadlineNanos;
	}

	boolean isOverdue(long nowNanos) {
		return nowNanos >= this.deadlineNanos;
	}

	/**
	 * Records an interrupt, and gives the run a grace period in which to end.
	 * @return {@code false} if the run was already interrupted, in which case the first
	 * reason is kept
	 */
	boolean markInterrupted(Interruption reason, long nowNanos) {
		if (this.interruption != null) {
			return false;
		}
		this.interruption = reason;
		this.deadlineNanos = nowNanos + INTERRUPT_GRACE_NANOS;
		return true;
	}

	/** Ends the grace period, so that a stuck run is reported only once. */
	void markStuck() {
		this.deadlineNanos = Time.NEVER_NANOS;
	}

	/**
	 * Extends the lease if the shard is still held, or if the store has confirmed a
	 * renewal.
	 * @return whether the run may continue, because its shard is held or its lease is
	 * valid
	 */
	boolean extendLease(boolean held, long nowNanos) {
		if (held) {
			this.leased = isLeaseStored();
			this.leaseEndsAtNanos = nowNanos + LEASE_DURATION.toNanos();
		}
		else if (nowNanos < this.leaseEndsAtNanos && isLeaseStored()) {
			this.leaseEndsAtNanos = Math.max(this.leaseEndsAtNanos,
					this.leaseWrittenAtNanos + LEASE_DURATION.toNanos());
		}
		return held || (this.leased && nowNanos < this.leaseEndsAtNanos);
	}

	private boolean isLeaseStored() {
		return this.leaseSequence > 0 && this.shardJob.isStoredUpTo(this.leaseSequence);
	}

	/**
	 * Returns when to write the lease for the first time, or when to renew it. Renewals
	 * are needed only after the shard is lost.
	 */
	long nextLeaseWriteAtNanos(boolean held) {
		if (this.leaseSequence == 0) {
			return this.startedAtNanos + LONG_RUN_THRESHOLD_NANOS;
		}
		return (!held && isLeaseStored()) ? this.leaseWrittenAtNanos + RENEWAL_INTERVAL_NANOS : Time.NEVER_NANOS;
	}

	/** Returns when the lease must be written or expires, whichever comes first. */
	long nextLeaseCheckAtNanos(boolean held) {
		return Math.min(nextLeaseWriteAtNanos(held), held ? Time.NEVER_NANOS : this.leaseEndsAtNanos);
	}

	/** Marks the job's progress as changed, so that the next write includes the lease. */
	void requestLeaseWrite(long nowNanos) {
		this.shardJob.requireWrite();
		this.leaseSequence = this.shardJob.sequence();
		this.leaseWrittenAtNanos = nowNanos;
	}

	/**
	 * Withdraws the lease of an interrupted run if its shard is still held. The release
	 * of the shard waits for such a run to end, so the next owner does not need to wait
	 * for the lease.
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
	 * Returns the lease duration to store, or 0 if no lease has been requested. The lease
	 * never extends beyond the run's timeout.
	 */
	long leaseMillis(long nowNanos) {
		Duration timeout = job().timeout();
		long remainingMillis = (timeout != null) ? timeout.minusNanos(nowNanos - this.startedAtNanos).toMillis()
				: Long.MAX_VALUE;
		return (this.leaseSequence > 0) ? Math.max(1, Math.min(remainingMillis, LEASE_DURATION.toMillis())) : 0;
	}

	/**
	 * Determines the outcome of the run. An exception after the loss of the shard counts
	 * as an abort and not as a failure, because the loss probably caused the exception.
	 * @param held whether this instance still held the shard when the run ended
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
		 * The method returned normally and was not interrupted, and the run still had its
		 * shard or a lease.
		 */
		SUCCESS,

		/**
		 * The method threw an exception, or the run timed out. A failure counts toward
		 * the job's retry limit.
		 */
		FAILURE,

		/**
		 * The shard was lost, or the application shut down. An abort does not count
		 * toward the job's retry limit.
		 */
		ABORTED

	}

}
