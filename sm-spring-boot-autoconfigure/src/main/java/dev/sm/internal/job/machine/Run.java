package dev.sm.internal.job.machine;

import java.time.Instant;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/** One call of a job's method. Its public methods are thread-safe. */
public final class Run {

	final ShardJob shardJob;

	final ShardJob.Turn turn;

	final long startedAt;

	/** When it times out; after an interrupt, when it counts as ignoring that. */
	long deadlineAt;

	/** Whether it began before its shard was asked to leave, and may go on. */
	boolean delaysHandoff;

	volatile @Nullable Interruption interruption;

	private final long due;

	private final int attempt;

	private final long lastSuccess;

	Run(ShardJob shardJob, ShardJob.Turn turn, long startedAt, long due, int attempt, long lastSuccess) {
		this.shardJob = shardJob;
		this.turn = turn;
		this.startedAt = startedAt;
		this.deadlineAt = (job().timeout() != null) ? startedAt + job().timeout().toNanos() : Time.NEVER;
		this.delaysHandoff = shardJob.owned.stage == OwnedShard.Stage.ACTIVE;
		this.due = due;
		this.attempt = attempt;
		this.lastSuccess = lastSuccess;
	}

	public Job job() {
		return this.shardJob.job;
	}

	public Shard shard() {
		return this.shardJob.owned.shard;
	}

	public Instant due() {
		return Instant.ofEpochMilli(this.due);
	}

	public int attempt() {
		return this.attempt;
	}

	public @Nullable Instant lastSuccess() {
		return (this.lastSuccess != Time.NONE) ? Instant.ofEpochMilli(this.lastSuccess) : null;
	}

	/** Returns why it must end, or {@code null} while it may go on. */
	public @Nullable Interruption interruption() {
		return this.interruption;
	}

	@Override
	public String toString() {
		return job().id() + " for " + shard() + ", due " + due() + ", attempt " + this.attempt;
	}

	/** Reason to interrupt a run. */
	public enum Interruption {

		TIMEOUT, NOT_HELD, SHUTDOWN

	}

	/** How a run has ended. */
	public enum Outcome {

		/** It returned normally, was not interrupted, and its shard was still held. */
		SUCCESS,

		/** It threw, or took too long. */
		FAILURE,

		/** It lost its shard, or the application stopped. That uses no retry. */
		CUT_OFF

	}

}
