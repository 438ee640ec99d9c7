package dev.sm.job;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * Status of a job for one shard, or for all of its shards together.
 *
 * @param job the name of the job
 * @param shardId the shard, or {@code null} for the whole job
 * @param lastSuccess when the last successful run ended, or {@code null} if there was
 * none
 * @param lastFailure when the last failed run ended, or {@code null} if there was none
 * @param error the class of the exception of that run; its message is in the log only.
 * For a shard whose own schedule cannot be read, {@code invalid shardSchedule}; for a run
 * that waits after crashes or was given up, {@code cut off twice} or
 * {@code cut off three times}
 * @param nextRun when the next run is due, the earliest of all shards; {@code null} if
 * none is scheduled
 * @param running whether a run is in progress
 * @param runningOn the id of the instance with that run, or {@code null} if there is none
 * @param runningSince when that run began, or {@code null}. Of several, the oldest counts
 * @param paused whether the job is paused
 * @param failing whether the last run has failed, for any shard
 * @param overdue whether a run should have started over a minute ago and has not, for any
 * shard
 */
public record JobStatus(String job, @Nullable String shardId, @Nullable Instant lastSuccess,
		@Nullable Instant lastFailure, @Nullable String error, @Nullable Instant nextRun, boolean running,
		@Nullable String runningOn, @Nullable Instant runningSince, boolean paused, boolean failing, boolean overdue) {

}
