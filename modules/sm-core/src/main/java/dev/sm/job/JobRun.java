package dev.sm.job;

import java.time.Instant;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * One run of a job. A {@code @ShardScheduled} method may take it as a parameter.
 * Thread-safe.
 */
public interface JobRun {

	/**
	 * Returns the name of the job.
	 * @return the name that {@link Jobs} knows it by
	 */
	String job();

	/**
	 * Returns the shard that this run works on. A job without a shard parameter has one
	 * too, so that it can use {@code FencedTransactions}.
	 * @return the shard, held when the run starts
	 */
	Shard shard();

	/**
	 * Returns when this run was due. A run that is repeated keeps its due time, so the
	 * job's name, the shard's id and this time together let another system recognize a
	 * repetition.
	 * @return the time, by the application's clock
	 */
	Instant due();

	/**
	 * Returns the number of this attempt.
	 * @return 1, and one more after each failure of this run, and each time that a crash
	 * or the loss of its shard has cut it off
	 */
	int attempt();

	/**
	 * Returns when the last successful run for this shard ended, on any instance.
	 * @return the time, or {@code null} if there was none
	 */
	@Nullable Instant lastSuccess();

}
