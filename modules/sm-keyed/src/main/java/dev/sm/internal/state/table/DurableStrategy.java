package dev.sm.internal.state.table;

import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.receipt.ReceiptStore;
import dev.sm.shard.Shard;

/**
 * The strategy of durable states. It stores each update before it returns, and so can
 * store a {@link Receipt} in the same commit. Thread-safe.
 */
public interface DurableStrategy extends WriteStrategy, ReceiptStore {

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

}
