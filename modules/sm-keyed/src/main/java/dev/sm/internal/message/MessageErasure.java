package dev.sm.internal.message;

import java.util.Objects;

import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.message.table.MessageTable;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The erasure of a key's messages and timers in all inboxes, at its owner. The key has no
 * deliveries from its creation until {@link #end()}. Only one thread uses it.
 */
public final class MessageErasure {

	private final String hash;

	private final DeliveryGate.Closure closure;

	private final MessageTable table;

	MessageErasure(String hash, DeliveryGate gate, MessageTable table) {
		this.hash = hash;
		this.closure = gate.close(hash);
		this.table = table;
	}

	/**
	 * Deletes the key's rows in this thread's transaction, and again before its commit.
	 * Until that transaction has deleted the application's own row, updates of that row
	 * can still send messages.
	 */
	public void delete() {
		TransactionState transaction = Objects.requireNonNull(this.table.database().currentTransaction());
		deleteRows();
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {

			private boolean mayBeUndone;

			@Override
			public void savepointRollback(Object savepoint) {
				this.mayBeUndone = true;
			}

			@Override
			public void beforeCommit(boolean readOnly) {
				if (!this.mayBeUndone) {
					// JPA deletes the row of an entity only when it flushes.
					transaction.status().flush();
					deleteRows();
				}
			}

		});
	}

	private void deleteRows() {
		this.table.remover().removeKey(this.hash, this.closure.keptIds());
	}

	/** Lets the key have deliveries again. Call it when the transaction has ended. */
	public void end() {
		this.closure.end();
	}

}
