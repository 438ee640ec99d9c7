package dev.sm.job;

import java.util.List;

/**
 * Starts, pauses and inspects the {@code @ShardScheduled} jobs of an application. Inject
 * this bean on any instance, wherever the jobs run. By default, the name of a job is
 * {@code Class.method}. Thread-safe.
 * <p>
 * A method that changes something returns once the change is saved in the coordination
 * store, which all instances share. So it survives restarts. All methods throw
 * {@link dev.sm.manager.ShardManagerException} if the job or the shard does not exist, or
 * if the store does not respond.
 */
public interface Jobs {

	/**
	 * Runs a job once for each of its shards, on their owners, even if it is paused.
	 * Where a run is in progress, the new one follows it. A shard that is added before
	 * all others have done this run does it too.
	 * @param job the name of the job
	 */
	void runNow(String job);

	/**
	 * Runs a job once for one shard, as {@link #runNow(String)} does.
	 * @param job the name of the job
	 * @param shardId the shard
	 */
	void runNow(String job, String shardId);

	/**
	 * Pauses a job: runs in progress go on, and no scheduled run starts.
	 * @param job the name of the job
	 */
	void pause(String job);

	/**
	 * Pauses a job for one shard.
	 * @param job the name of the job
	 * @param shardId the shard
	 */
	void pause(String job, String shardId);

	/**
	 * Resumes a job for all of its shards. Times of a {@code cron} that passed during the
	 * pause are skipped.
	 * @param job the name of the job
	 */
	void resume(String job);

	/**
	 * Resumes a job for one shard.
	 * @param job the name of the job
	 * @param shardId the shard
	 */
	void resume(String job, String shardId);

	/**
	 * Returns the status of all jobs.
	 * @return one status for each job, failing and overdue ones first
	 */
	List<JobStatus> status();

	/**
	 * Returns the status of a job, over all of its shards.
	 * @param job the name of the job
	 * @return the status; runs on other instances show after a second or two
	 */
	JobStatus status(String job);

	/**
	 * Returns the status of a job for one shard.
	 * @param job the name of the job
	 * @param shardId the shard
	 * @return the status; runs on other instances show after a second or two
	 */
	JobStatus status(String job, String shardId);

	/**
	 * Returns the status of a job for each of its shards.
	 * @param job the name of the job
	 * @return one status for each shard, failing and overdue ones first
	 */
	List<JobStatus> shards(String job);

}
