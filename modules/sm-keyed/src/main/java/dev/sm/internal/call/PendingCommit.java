package dev.sm.internal.call;

import java.util.concurrent.CompletableFuture;

import dev.sm.internal.ownership.CurrentShard;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells when a value for a future or a stream may leave its owner. If a keyed method or a
 * listener gives that value inside a transaction, it must wait for the commit. Otherwise
 * a caller could hear of a success that is then rolled back.
 */
final class PendingCommit implements TransactionSynchronization {

	private final CompletableFuture<Boolean> committed = new CompletableFuture<>();

	private PendingCommit() {
	}

	/**
	 * Returns a future that tells whether this thread's transaction has committed.
	 * Outside the transaction of a keyed method or a listener, the future completes
	 * immediately with {@code true}.
	 */
	static CompletableFuture<Boolean> watchCurrentTransaction() {
		if (CurrentShard.key() == null || !TransactionSynchronizationManager.isSynchronizationActive()
				|| !TransactionSynchronizationManager.isActualTransactionActive()) {
			return CompletableFuture.completedFuture(true);
		}
		PendingCommit pending = new PendingCommit();
		TransactionSynchronizationManager.registerSynchronization(pending);
		return pending.committed;
	}

	@Override
	public void savepointRollback(Object savepoint) {
		this.committed.complete(false);
	}

	@Override
	public void afterCompletion(int status) {
		this.committed.complete(status == STATUS_COMMITTED);
	}

}
