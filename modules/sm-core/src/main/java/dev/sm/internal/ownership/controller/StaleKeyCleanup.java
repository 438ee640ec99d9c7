package dev.sm.internal.ownership.controller;

import dev.sm.coordination.Transaction;
import dev.sm.internal.ownership.document.ServiceKeys;
import dev.sm.internal.ownership.view.ServiceState;
import org.jspecify.annotations.Nullable;

/**
 * Deletes keys that are no longer needed: requests to resume shards that are not
 * quarantined, and chunks that their document's head does not list.
 */
final class StaleKeyCleanup {

	private static final int MAX_AT_ONCE = 40;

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
		this.state.resumes().keySet().forEach((shard) -> {
			if (!isQuarantined(shard) && transaction.size() < MAX_AT_ONCE) {
				transaction.delete(this.state.keys().resume(shard));
			}
		});
		this.state.chunked().unlisted().forEach((head, names) -> {
			if (transaction.size() + names.size() < MAX_AT_ONCE || transaction.size() == 0) {
				// A newer head may list these chunks again.
				transaction.ifUnchanged(head, this.state.headRevision(head));
				names.stream().limit(MAX_AT_ONCE).forEach((name) -> transaction.delete(ServiceKeys.chunk(head, name)));
			}
		});
		return (transaction.size() > 0) ? transaction : null;
	}

	private boolean isQuarantined(String shard) {
		return this.state.currentStatuses()
			.values()
			.stream()
			.anyMatch((status) -> status.quarantined().containsKey(shard));
	}

}
