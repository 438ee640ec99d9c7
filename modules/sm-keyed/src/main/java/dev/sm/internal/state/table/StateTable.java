package dev.sm.internal.state.table;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.internal.fence.DatabaseLease;
import dev.sm.internal.keyed.Limits;
import dev.sm.internal.keyed.sql.PacketLimit;
import dev.sm.internal.state.key.StateKey;
import dev.sm.shard.Shard;

/**
 * The table that stores the values of all keyed states, with one row for each key of a
 * state. It is fenced: once a shard has an owner with a higher epoch, it refuses the
 * writes of former owners. Thread-safe.
 */
public abstract sealed class StateTable permits JdbcStateTable, InMemoryStateTable {

	/**
	 * Begins to watch whether this table's database is replaced, as by a failover.
	 * @param onReplaced forgets what was read from the former database
	 * @return tells whether remembered rows may be used now
	 */
	public DatabaseLease watch(Runnable onReplaced) {
		return DatabaseLease.PERMANENT;
	}

	/**
	 * Returns how long this thread may wait for the {@link #write} of another.
	 * @param shortTimeout applies unless the thread can wait for a pool
	 */
	public Duration maxWait(Duration shortTimeout) {
		return shortTimeout;
	}

	/** Returns how large the statement of a write may be. */
	public PacketLimit packets() {
		return PacketLimit.NONE;
	}

	/**
	 * Returns the result of a change, unless this table cannot store it. In a group or a
	 * buffer, such a row would fail the writes of others. Only a new key is checked, so
	 * that a value from a release without limits can still be changed.
	 * @throws IllegalArgumentException if the key or the row is not storable
	 */
	public StateRow requireStorable(StateKey key, StateRow current, StateRow next) {
		if (next != current && next.json != null) {
			if (current.json == null) {
				Limits.requireKey(key.key(), () -> "A key of state '" + key.state() + "'");
			}
			packets().requireFits(() -> "A value of state '" + key.state() + "'", key.keyBytes(), next.json);
		}
		return next;
	}

	/**
	 * Fences out the former owners of a shard, and stores a dirty marker for it. The
	 * marker says that the owner may have write-behind changes that are only in its
	 * memory, so that the next owner can detect a crash.
	 * @return whether a former owner has left its marker behind, and so may have lost
	 * changes
	 */
	public abstract boolean markDirty(Shard shard);

	/**
	 * Removes the dirty marker of a shard, after the owner has written all its changes.
	 * If a later owner has marked the shard since, that marker stays.
	 */
	public abstract void markClean(Shard shard);

	/**
	 * Returns the current row of a key, even if this thread's transaction reads from an
	 * older snapshot or from a replica.
	 * @return {@link StateRow#ABSENT} if the key has no row
	 */
	public abstract StateRow readLatest(StateKey key);

	/**
	 * Writes and commits changes of one service, independently of any transaction that
	 * this thread has open.
	 * @return false if one of their shards has a later owner; some of the other changes
	 * may have been written
	 */
	public abstract boolean write(List<Change> changes);

	/**
	 * Returns all keys of a state with their rows, whichever instance owns them. The
	 * stream is lazy, so a large state need not fit into memory.
	 */
	public abstract Stream<Map.Entry<String, StateRow>> scan(String service, String state);

	/**
	 * Returns the states of a service that have rows, whichever release declares them.
	 */
	public abstract List<String> storedStates(String service);

	/**
	 * Runs updates of durable states so that all or none commit, in this thread's
	 * transaction if it has one.
	 */
	public void atomically(Shard shard, Runnable updates) {
		updates.run();
	}

	/**
	 * Records that a row has just changed, so that {@link #readLatest} does not take it
	 * from an older snapshot.
	 */
	public void recordWrite(StateKey key) {
	}

	/** Returns some rows of a state, up to a limit, and fewer if they are large. */
	public abstract List<StateRow> sample(String service, String state, int limit);

	/**
	 * Deletes the rows of a state that were last written at or before an instant.
	 * @param writtenUntilEpochMillis that instant, in milliseconds since 1970
	 */
	public abstract void deleteExpired(String service, String state, long writtenUntilEpochMillis);

	/**
	 * A new row to be written for a key. A row without a value deletes the key.
	 *
	 * @param shard the ownership under which the change was made, whose epoch the fence
	 * checks
	 */
	public record Change(StateKey key, Shard shard, StateRow row) {
	}

}
