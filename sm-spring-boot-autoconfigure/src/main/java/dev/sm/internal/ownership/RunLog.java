package dev.sm.internal.ownership;

import java.time.Instant;

import dev.sm.manager.ShardManagerException;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Log of the last scheduled runs of shards, which survives their owners. Thread-safe.
 * Blocks its caller until the coordination store has responded.
 */
public interface RunLog {

	/**
	 * Reads the last entry.
	 * @param task the name of the scheduled task
	 * @return the entry, or {@code null} if there is none
	 * @throws ShardManagerException if the store does not respond
	 */
	@Nullable Entry read(Shard shard, String task);

	/**
	 * Replaces the entry, unless a later owner of the shard has written one.
	 * @param task the name of the scheduled task
	 * @throws ShardManagerException if the store does not accept it
	 */
	void write(Shard shard, String task, Entry entry);

	/**
	 * State of one scheduled task of one shard.
	 *
	 * @param doneUntil runs that were due until then must not be repeated
	 * @param handedOver whether the owner has dropped the shard since, gracefully
	 */
	record Entry(Instant doneUntil, boolean handedOver) {

	}

}
