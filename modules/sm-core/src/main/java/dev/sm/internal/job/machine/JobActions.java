package dev.sm.internal.job.machine;

import java.util.Map;
import java.util.function.LongConsumer;

import dev.sm.coordination.Transaction;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * The side effects that a {@link JobStateMachine} asks its driver for. No method may
 * block, or call back into the machine before it returns.
 */
public interface JobActions {

	/**
	 * Arranges for the job's method to be called, and for its end to be reported with
	 * {@link JobStateMachine#finished}.
	 */
	void start(Run run);

	void interrupt(Run run);

	/** Reports a run that is still executing several seconds after it was interrupted. */
	void ignoredInterrupt(Run run);

	/**
	 * Reports a run that now counts as failed, because crashes or losses of its shard
	 * have aborted it too often in a row.
	 */
	void gaveUp(Job job, Shard shard);

	/**
	 * Sends a transaction to the coordination store.
	 * @param done receives the transaction's revision, or 0 if it was rejected or its
	 * outcome is unknown. Call it as an event of {@link JobStateMachine#on}
	 */
	void commit(Transaction transaction, LongConsumer done);

	/**
	 * Returns the epochs of all shards of the service by shard id, with 0 for a shard
	 * that has no owner.
	 * @return the shards, or {@code null} if they are not known yet
	 */
	@Nullable Map<String, Long> shardEpochs();

}
