package dev.sm.internal.state.durable;

import java.time.Duration;
import java.util.function.Function;

import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.fence.OpenTransactions.Outcome;
import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.state.group.Write;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.live.LiveObjects;
import dev.sm.internal.state.table.Expiry;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.StateCache;
import dev.sm.internal.state.table.StateCache.Access;
import dev.sm.internal.state.table.StateCache.CachedRow;
import dev.sm.internal.state.table.StateRow;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Updates durable states in a transaction. An update is usually optimistic: its change
 * function runs on the cached row, and one statement writes the result if the stored row
 * is still the same. If another transaction is writing the key, or the outcome of the
 * last write is unknown, the update first locks and reads the row in the database.
 * Transactions therefore wait for each other in the database, which can detect deadlocks.
 * Thread-safe.
 */
final class TransactionalUpdates {

	/**
	 * How long a read waits for a row's lock, if the last write of the key has an unknown
	 * outcome and may still be committing.
	 */
	private static final int IN_DOUBT_WAIT_SECONDS = 1;

	private final JdbcStateTable table;

	private final JdbcFencedTransactions fence;

	private final StateCache cache;

	/**
	 * Used to discard the live objects of a key when a write does not commit. The objects
	 * may have copied the uncommitted value, or a value that was since corrected in the
	 * database, and would otherwise write that stale copy back.
	 */
	private final LiveObjects liveObjects;

	private final KeyLocks locks;

	private final GroupCommit groups;

	TransactionalUpdates(JdbcStateTable table, StateCache cache, LiveObjects liveObjects, KeyLocks locks,
			GroupCommit groups) {
		this.table = table;
		this.fence = table.fence();
		this.cache = cache;
		this.liveObjects = liveObjects;
		this.locks = locks;
		this.groups = groups;
	}

	/**
	 * Reads a key whose last write has an unknown outcome, and settles that outcome. The
	 * method locks the row, and so waits for a commit that is still in progress. Locking
	 * also gives the row a new version, and creates the row if it is missing. If the
	 * earlier write reaches the database even later, it therefore fails its version
	 * check.
	 */
	StateRow resolveInDoubt(StateKey key, Shard shard) {
		try {
			return this.fence.transactions().inTransaction(() -> {
				PendingWrite pending = new PendingWrite(key, this.fence.joinPrimaryTransaction(shard));
				StateRow current = pending.lock(IN_DOUBT_WAIT_SECONDS);
				pending.written = new CachedRow(shard, current, true);
				return current;
			});
		}
		catch (DataAccessException | TransactionException ex) {
			// The row is still locked, or the database rejects writes. A plain read may
			// still succeed. The key remains in doubt.
			return this.table.read(key);
		}
	}

	/** Updates a key for a caller that has no transaction on this database. */
	void updateInOwnTransaction(StateKey key, Shard shard, Expiry expiry, Function<StateRow, Write> change) {
		this.fence.transactions().inTransaction(() -> update(key, shard, expiry, change));
	}

	/**
	 * Fences this thread's transaction for the shard, updates a key in that transaction,
	 * and returns the new row.
	 */
	StateRow update(StateKey key, Shard shard, Expiry expiry, Function<StateRow, Write> change) {
		TransactionState transaction = this.fence.joinPrimaryTransaction(shard);
		if (transaction.status().isReadOnly()) {
			throw new IllegalStateException("State '" + key.state()
					+ "' cannot be updated in a read-only transaction. Remove 'readOnly', or update it outside");
		}
		PendingWrite pending;
		try (KeyLocks.Lock _ = this.locks.lock(key,
				Duration.ofSeconds(transaction.remainingSeconds(KeyLocks.TIMEOUT)))) {
			this.groups.awaitGroups(key, shard, transaction, transaction.remainingSeconds(KeyLocks.TIMEOUT));
			StateRow expected = this.cache.isBeingWritten(key) ? null : this.cache.getUnverified(key, shard);
			pending = new PendingWrite(key, transaction);
			// Optimistic path: run the change on the cached row. This requires a row that
			// exists and has no time to live, so that no cleanup can delete it. Otherwise
			// the code below locks and reads the row.
			if (expected != null && expected.json != null && expiry.timeToLive() == null) {
				return pending.replace(shard, change.apply(expected));
			}
		}
		StateRow current = pending.lock(transaction.remainingSeconds(KeyLocks.TIMEOUT));
		Write write;
		try {
			write = change.apply(current);
		}
		catch (RuntimeException ex) {
			// Locking a missing row has inserted an empty row. Delete the empty row, or
			// it would remain if the application catches the exception and commits.
			if (current.json == null) {
				deleteEmptyRow(key, current, ex);
			}
			throw ex;
		}
		return pending.replace(shard, write);
	}

	private void deleteEmptyRow(StateKey key, StateRow current, RuntimeException failure) {
		try {
			this.table.replace(key, current, StateRow.ABSENT);
		}
		catch (DataAccessException ex) {
			failure.addSuppressed(ex);
		}
	}

	static OptimisticLockingFailureException conflict(StateKey key) {
		return new OptimisticLockingFailureException("A value of state '" + key.state() + "' (key_hash " + key.hash()
				+ ") was changed in the database meanwhile. This update changed nothing; try it again");
	}

	/**
	 * The write of one key in a transaction that has not ended yet. When the transaction
	 * ends, the outcome and the written row are passed to the cache.
	 */
	private final class PendingWrite implements TransactionSynchronization {

		private final StateKey key;

		private final TransactionState transaction;

		private final Access access;

		/**
		 * The row to cache after the commit. It is {@code null} before the write, and
		 * after a rollback to a savepoint, which may have undone the write.
		 */
		private @Nullable CachedRow written;

		/**
		 * Begins the write, and removes the key from the cache. Until the transaction
		 * ends, reads go to the database, where the uncommitted row is visible only to
		 * this transaction.
		 */
		PendingWrite(StateKey key, TransactionState transaction) {
			StateCache cache = TransactionalUpdates.this.cache;
			this.key = key;
			this.transaction = transaction;
			this.access = cache.beginWrite(key);
			cache.invalidate(key);
			transaction.outcomeListeners().add((outcome) -> cache.endWrite(this.access, outcome, this.written));
			if (TransactionSynchronizationManager.isSynchronizationActive()) {
				TransactionSynchronizationManager.registerSynchronization(this);
			}
		}

		/** Locks the row in the database until the transaction ends, and returns it. */
		StateRow lock(int seconds) {
			StateRow current = TransactionalUpdates.this.table.lock(this.key, seconds);
			TransactionalUpdates.this.cache.markRowLocked(this.access);
			return current;
		}

		/**
		 * Writes the row and the messages of a change, and throws if the stored row
		 * differs from the row that the change started from. The row is compared even if
		 * it was locked, because after a deadlock, MySQL continues in a new transaction
		 * that no longer holds the lock. An unchanged row is written too, which locks the
		 * row and verifies that the change has read the current value.
		 */
		StateRow replace(Shard shard, Write write) {
			Runnable onRollback = TransactionalUpdates.this.liveObjects.rollbackAction(shard, this.key, write.before());
			this.transaction.outcomeListeners().add((outcome) -> {
				if (outcome == Outcome.ROLLED_BACK && write.outbox().callerHasTransaction()) {
					onRollback.run();
				}
				else if (outcome != Outcome.COMMITTED) {
					// Discard all live objects of the key, because any of them may now
					// differ from the row. If the outcome is unknown, the value may have
					// been stored. If sm began this transaction, the caller has used its
					// objects before the transaction, so their use was not tracked.
					TransactionalUpdates.this.liveObjects.discard(shard, this.key.key());
				}
			});
			// Throws if the transaction has timed out while the change was running.
			this.transaction.remainingSeconds(KeyLocks.TIMEOUT);
			if (!TransactionalUpdates.this.table.replace(this.key, write.before(), write.after())) {
				shard.requireHeld();
				TransactionalUpdates.this.liveObjects.discard(shard, this.key.key());
				throw conflict(this.key);
			}
			this.written = new CachedRow(shard, write.after(), false);
			TransactionalUpdates.this.table.insertReceipts(write.receipts());
			write.outbox().write();
			return write.after();
		}

		/**
		 * Discards all live objects of the key after a rollback to a savepoint. The write
		 * may have happened before or after the savepoint, so it is unknown which row
		 * will commit, and any object may hold a stale copy.
		 */
		@Override
		public void savepointRollback(Object savepoint) {
			if (this.written != null && this.written.shard() != null) {
				TransactionalUpdates.this.liveObjects.discard(this.written.shard(), this.key.key());
			}
			this.written = null;
		}

	}

}
