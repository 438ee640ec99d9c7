package dev.sm.internal.state.table;

import java.util.function.UnaryOperator;

import dev.sm.internal.state.key.StateKey;
import dev.sm.shard.Shard;

/**
 * How one kind of keyed state reads its rows and gets its updates into the table:
 * immediately (durable states) or later (write-behind states). The caller has already
 * checked that the key belongs to the shard. Thread-safe.
 */
public interface WriteStrategy {

	/** Returns the current row of a key, or {@link StateRow#ABSENT} if it has none. */
	StateRow get(StateKey key, Shard shard);

	/**
	 * Replaces the row of a key with the result of a function. Updates of the same key
	 * take effect one after the other.
	 * @param expiry tells whether the cleanup of expired rows may have deleted the row
	 * @param change gets the current row and returns the new one, or its argument to
	 * leave the row as it is. It runs at most once, on this thread
	 */
	void update(StateKey key, Shard shard, Expiry expiry, UnaryOperator<StateRow> change);

}
