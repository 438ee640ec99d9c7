package dev.sm.internal.message;

import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

import dev.sm.internal.fence.OpenTransactions.TransactionState;

import org.springframework.transaction.TransactionException;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Updates the rows of events that hold JPA entities, just before their transaction
 * commits. A publisher may save or change an entity after it has published it, and
 * Spring's transactional listeners see that. A listener that got an earlier copy, and
 * saved it, would undo those changes. This does not flush, because a second flush can
 * repeat the application's entity callbacks. Thread-safe.
 */
final class EntityEvents {

	private final Map<TransactionStatus, Published> byTransaction = new ConcurrentHashMap<>();

	private final MessageTable table;

	EntityEvents(MessageTable table) {
		this.table = table;
	}

	/**
	 * Does nothing unless this thread has a transaction whose commit has not begun.
	 * @param json returns the present JSON of the event
	 */
	void updateBeforeCommit(NewMessage message, Supplier<byte[]> json) {
		TransactionState transaction = this.table.database().currentTransaction();
		if (transaction != null && TransactionSynchronizationManager.isSynchronizationActive()) {
			Published published = this.byTransaction.computeIfAbsent(transaction.status(), Published::new);
			// Spring ignores a synchronization that it has already
			TransactionSynchronizationManager.registerSynchronization(published);
			published.events.put(message, json);
		}
	}

	/** The events of one transaction. */
	private final class Published implements TransactionSynchronization {

		private final Map<NewMessage, Supplier<byte[]>> events = new LinkedHashMap<>();

		private final TransactionStatus transaction;

		Published(TransactionStatus transaction) {
			this.transaction = transaction;
		}

		@Override
		public void beforeCommit(boolean readOnly) {
			Map<Address, Map<String, byte[]>> changed = new LinkedHashMap<>();
			try {
				this.events.forEach((message, json) -> {
					byte[] payload = json.get();
					if (!Arrays.equals(payload, message.payload())) {
						changed.computeIfAbsent(message.to(), (same) -> new HashMap<>()).put(message.id(), payload);
					}
				});
				changed.forEach(EntityEvents.this.table.writer()::replacePayloads);
			}
			catch (TransactionException ex) {
				// Spring would not roll back after this type of exception.
				throw new IllegalStateException("An event could not be stored: " + ex.getMessage(), ex);
			}
		}

		@Override
		public void afterCompletion(int status) {
			EntityEvents.this.byTransaction.remove(this.transaction);
		}

	}

}
