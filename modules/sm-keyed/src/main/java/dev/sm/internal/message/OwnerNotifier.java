package dev.sm.internal.message;

import java.time.Clock;
import java.time.Duration;

import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.message.MessageRuntime.Cluster;
import dev.sm.internal.message.table.Address;
import dev.sm.internal.message.table.FixedShard;
import dev.sm.internal.message.table.MessageDatabase;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells the instance that owns a key that the key has a row to deliver, so that it need
 * not wait for its next poll of the message table. Such a notice may get lost.
 * Thread-safe.
 */
final class OwnerNotifier {

	private final Cluster cluster;

	private final MessageDatabase database;

	private final BackgroundScheduler scheduler;

	private final Clock clock;

	private final Duration pollInterval;

	OwnerNotifier(Cluster cluster, MessageDatabase database, BackgroundScheduler scheduler, Clock clock,
			Duration pollInterval) {
		this.cluster = cluster;
		this.database = database;
		this.scheduler = scheduler;
		this.clock = clock;
		this.pollInterval = pollInterval;
	}

	FixedShard shardOf(String key) {
		return FixedShard.of(key, this.cluster.shardCount());
	}

	/**
	 * Sends a notice after this thread's transaction has committed, when the owner can
	 * see the row. Without a transaction, the notice is sent immediately.
	 * @param dueAtEpochMillis when the row is due, in milliseconds since 1970
	 */
	void notifyOwner(Address to, long dueAtEpochMillis) {
		// A row that is due after the owner's next regular poll needs no notice: polls
		// look one interval ahead, so they find it in time.
		if (dueAtEpochMillis > this.clock.millis() + this.pollInterval.toMillis()) {
			return;
		}
		Notice notice = new Notice(this.cluster, to);
		if (!registerIfInTransaction(notice)) {
			notice.afterCommit();
		}
	}

	/**
	 * Runs a task on another thread once this thread's transaction has committed.
	 * @return false if there is no transaction; the task then never runs
	 */
	boolean runAfterCommit(Runnable task) {
		return registerIfInTransaction(new TransactionSynchronization() {
			@Override
			public void afterCommit() {
				OwnerNotifier.this.scheduler.execute(task);
			}
		});
	}

	private boolean registerIfInTransaction(TransactionSynchronization synchronization) {
		boolean inTransaction = TransactionSynchronizationManager.isSynchronizationActive()
				&& TransactionSynchronizationManager.isActualTransactionActive() && !this.database.isAfterTransaction();
		if (inTransaction) {
			TransactionSynchronizationManager.registerSynchronization(synchronization);
		}
		return inTransaction;
	}

	/**
	 * Sends one notice after the commit. Spring keeps synchronizations in a set, and
	 * records with the same address are equal. So a transaction sends only one notice,
	 * however many messages it has for that address.
	 */
	private record Notice(Cluster cluster, Address to) implements TransactionSynchronization {

		@Override
		public void afterCommit() {
			String shard = Integer.toString(this.to.shard().id());
			this.cluster.notifyOwner(shard, String.join(" ", this.to.inbox(), this.to.hash(), shard));
		}

	}

}
