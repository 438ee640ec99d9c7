package dev.sm.internal.job;

import dev.sm.job.JobRun;
import dev.sm.shard.Shard;

/** Threads and monotonic time for jobs; the test kit has its own. Thread-safe. */
public interface JobPlatform {

	/** Returns the monotonic time in nanoseconds, from about 0. */
	long now();

	/** Runs a short task after a delay. Such tasks run one at a time. */
	void later(long nanos, Runnable task);

	/** Runs a task that may block, without delay. */
	void execute(Runnable task);

	/** Whether the wall clock can be set, which only regular checks notice. */
	default boolean isClockSettable() {
		return true;
	}

	/** Lets the test kit see what a run has thrown. */
	default void threw(JobRun run, Throwable error) {
	}

	/** Lets the test kit see why a job has no schedule for a shard. */
	default void scheduleFailed(String job, Shard shard, Throwable error) {
	}

}
