package dev.sm.internal.state.receipt;

import java.util.List;

import dev.sm.internal.state.key.StateKey;

/** Where the receipts of committed requests are kept. Thread-safe. */
public interface ReceiptStore {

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
