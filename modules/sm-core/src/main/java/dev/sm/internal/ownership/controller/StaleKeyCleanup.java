package dev.sm.internal.ownership.controller;

import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Deletes keys that are no longer needed: chunks that their document's head does not
 * list, and the empty assignments of participants that have left.
 */
final class StaleKeyCleanup {

	private static final int MAX_BATCH_SIZE = 40;

	private final ServiceState state;

	StaleKeyCleanup(ServiceState state) {
		this.state = state;
	}

	/**
	 * Returns a transaction that deletes a batch of these keys.
	 * @return the transaction, or {@code null} if there is nothing to remove
	 */
	Transaction.@Nullable Builder transaction() {
		Transaction.Builder transaction = Transaction.builder();
		this.state.chunked().unlisted().forEach((head, names) -> {
			if (transaction.size() + names.size() < MAX_BATCH_SIZE || transaction.size() == 0) {
				// A newer head may list these chunks again.
				transaction.ifUnchanged(head, this.state.headRevision(head));
				names.stream()
					.limit(MAX_BATCH_SIZE)
					.forEach((name) -> transaction.delete(ServiceKeys.chunk(head, name)));
			}
		});
		if (transaction.size() == 0) {
			deleteEmptyAssignments(transaction);
		}
		return (transaction.size() > 0) ? transaction : null;
	}

	private void deleteEmptyAssignments(Transaction.Builder transaction) {
		ServiceKeys keys = this.state.keys();
		this.state.assignments().forEach((id, document) -> {
			if (transaction.size() < MAX_BATCH_SIZE && this.state.sessionId(id) == null
					&& document.value().entries().isEmpty()) {
				// The participant may have come back since this was read.
				transaction.ifUnchanged(keys.assignment(id), document.revision())
					.ifAbsent(keys.participant(id))
					.delete(keys.assignment(id));
			}
		});
	}

}
