package dev.sm.internal.state;

import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import dev.sm.shard.Shard;

/**
 * The strategy of durable states. It stores each update before it returns, and so can
 * store a {@link Receipt} in the same commit. Thread-safe.
 */
interface DurableStrategy extends WriteStrategy {

	@Override
	default void update(StateKey key, Shard shard, Expiry expiry, UnaryOperator<StateRow> change) {
		update(key, shard, expiry, change, List::of);
	}

	/**
	 * Updates a key, and inserts receipts in the same commit. If one of their requests
	 * already has a receipt, this throws and commits nothing.
	 * @param receipts is called after the change has returned, because a receipt contains
	 * the change's answer
	 */
	void update(StateKey key, Shard shard, Expiry expiry, UnaryOperator<StateRow> change,
			Supplier<List<Receipt>> receipts);

	/**
	 * Returns the committed receipts of some requests for a key, including expired ones
	 * that are not yet deleted. This thread must have no transaction.
	 */
	List<Receipt> findReceipts(StateKey key, List<String> requestHashes);

	/** Deletes the receipts of all states that expire at or before the given time. */
	void deleteExpiredReceipts(long nowEpochMillis);

	/** Whether this thread has a transaction, in any database. */
	boolean isInTransaction();

}
