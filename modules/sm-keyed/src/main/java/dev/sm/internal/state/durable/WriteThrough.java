package dev.sm.internal.state.durable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import dev.sm.internal.fence.DefaultTransactions;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.fence.OpenTransactions.Outcome;
import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.message.Outbox;
import dev.sm.internal.state.durable.GroupCommit.Write;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.live.LiveObjects;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.table.DurableStrategy;
import dev.sm.internal.state.table.Expiry;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.StateCache;
import dev.sm.internal.state.table.StateCache.Access;
import dev.sm.internal.state.table.StateCache.CachedRow;
import dev.sm.internal.state.table.StateRow;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The strategy for durable states in a database: each update is written to the table
 * before the call returns, in the caller's transaction if there is one.
 * <p>
 * An update is usually optimistic. Its change function runs on the cached row, and one
 * statement writes the result if the stored row is still the same. Outside a transaction,
 * concurrent updates of a key {@linkplain GroupCommit share that statement}. If another
 * transaction is writing the key, or the outcome of the last write is unknown, the update
 * first locks and reads the row in the database. Transactions therefore wait for each
 * other in the database, which can detect deadlocks. Thread-safe.
 */
public final class WriteThrough implements DurableStrategy {

	/**
	 * How long a read waits for a row's lock, if the last write of the key has an unknown
	 * outcome and may still be committing.
	 */
	private static final int IN_DOUBT_WAIT_SECONDS = 1;

	private final JdbcStateTable table;

	private final JdbcFencedTransactions fence;

	private final DefaultTransactions transactions;

	private final StateCache cache;

	/**
	 * Used to discard the live objects of a key when a write does not commit. The objects
	 * may have copied the uncommitted value, or a value that was since corrected in the
	 * database, and would otherwise write that stale copy back.
	 */
	private final LiveObjects liveObjects;

	/**
	 * A key's lock is held while an update reads the row from memory and runs its change
	 * function. The lock is released before the commit, so that transactions wait for
	 * each other in the database, which can detect deadlocks.
	 */
	private final KeyLocks locks = new KeyLocks();

	/**
	 * Ensures that only one non-transactional update of a key at a time falls back to a
	 * transaction that locks the row. The other updates wait for this lock, and then
	 * retry the group commit.
	 */
	private final KeyLocks fallbackLocks = new KeyLocks();

	private final GroupCommit groups = new GroupCommit(this.locks);

	/**
	 * The updates in progress, each with the row that was passed to its change function.
	 * The map is used to serve a change function that reads its own key, and to detect a
	 * nested update of that key.
	 */
	private final Map<RunningUpdate, StateRow> runningUpdates = new ConcurrentHashMap<>();

	public WriteThrough(JdbcStateTable table, StateCache cache, LiveObjects liveObjects) {
		this.table = table;
		this.fence = table.fence();
		this.transactions = this.fence.transactions();
		this.cache = cache;
		this.liveObjects = liveObjects;
	}

	@Override
	public StateRow get(StateKey key, Shard shard) {
		// A change function that reads its own key must see the row that was passed to
		// it. The committed row may lack the earlier changes of the same group, so a
		// result that is based on the committed row would overwrite those changes.
		StateRow given = this.runningUpdates.get(new RunningUpdate(key, Thread.currentThread()));
		if (given != null) {
			return given;
		}
		// A transaction with a snapshot must see the row as of that snapshot, and the
		// cached row may be newer.
		if (this.table.readsSnapshot()) {
			return this.table.read(key);
		}
		StateRow cached = this.cache.get(key, shard);
		if (cached != null) {
			return cached;
		}
		if (this.cache.isInDoubt(key) && !this.cache.isBeingWritten(key) && !isInTransaction()) {
			return resolveInDoubt(key, shard);
		}
		// Do not cache the row if a former owner can still change it, or if it comes
		// from a replica, which may lag behind.
		return (tryFenceOutFormerOwners(shard) && !this.table.readsReplica())
				? this.cache.load(key, shard, () -> this.table.read(key)) : this.table.read(key);
	}

	/**
	 * Reads a key whose last write has an unknown outcome, and settles that outcome. The
	 * method locks the row, and so waits for a commit that is still in progress. Locking
	 * also gives the row a new version, and creates the row if it is missing. If the
	 * earlier write reaches the database even later, it therefore fails its version
	 * check.
	 */
	private StateRow resolveInDoubt(StateKey key, Shard shard) {
		try {
			return this.transactions.inTransaction(() -> {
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

	/**
	 * Returns whether the former owners of a shard are fenced out, so that only this
	 * instance can write its rows. A shard that was added before the first state was
	 * declared has no fence yet. In that case, this method raises the fence, unless the
	 * thread is in a transaction.
	 */
	private boolean tryFenceOutFormerOwners(Shard shard) {
		if (!this.fence.isRaisedInPrimary(shard) && !isInTransaction()) {
			this.fence.raise(shard, List::of);
		}
		return this.fence.isRaisedInPrimary(shard);
	}

	@Override
	public boolean isInTransaction() {
		return TransactionSynchronizationManager.isActualTransactionActive() || this.transactions.current() != null;
	}

	@Override
	public List<Receipt> findReceipts(StateKey key, List<String> requestHashes) {
		List<Receipt> found = this.table.findReceipts(key, requestHashes);
		// A receipt may have committed before its writer has updated the cache. A caller
		// that gets the receipt's answer must not read a stale value afterwards.
		if (!found.isEmpty()) {
			this.cache.invalidate(key);
		}
		return found;
	}

	@Override
	public void deleteExpiredReceipts(long nowEpochMillis) {
		this.table.deleteExpiredReceipts(nowEpochMillis);
	}

	@Override
	public void update(StateKey key, Shard shard, Expiry expiry, UnaryOperator<StateRow> change,
			Supplier<List<Receipt>> receipts) {
		RunningUpdate running = new RunningUpdate(key, Thread.currentThread());
		if (this.runningUpdates.putIfAbsent(running, StateRow.ABSENT) != null) {
			throw KeyLocks.reentrantUpdate(key);
		}
		boolean callerHasTransaction = this.transactions.current() != null;
		// Wrap the change function, so that the messages and timers that it sends are
		// collected in an outbox, and written together with the row and the receipt.
		Function<StateRow, Write> changeWithOutbox = (current) -> {
			this.runningUpdates.put(running, current);
			Outbox outbox = new Outbox(this.transactions.current(), callerHasTransaction);
			StateRow next = outbox.collect(() -> change.apply(current));
			return new Write(current, next, outbox, new ArrayList<>(receipts.get()));
		};
		try {
			if (callerHasTransaction) {
				updateInTransaction(key, shard, expiry, changeWithOutbox);
			}
			else if (isInTransaction() || !tryFenceOutFormerOwners(shard)) {
				this.transactions.inTransaction(() -> updateInTransaction(key, shard, expiry, changeWithOutbox));
			}
			else {
				updateWithoutTransaction(key, shard, expiry, changeWithOutbox);
			}
		}
		catch (CannotCreateTransactionException | TransactionSystemException ex) {
			// Wrap these exceptions. If their cause is a closed database connection,
			// Spring MVC would conclude that the HTTP client has disconnected, and
			// respond with status 200.
			throw new DataAccessResourceFailureException("An update of state '" + key.state() + "' failed", ex);
		}
		finally {
			this.runningUpdates.remove(running);
		}
	}

	/**
	 * Updates a key through the group commit, which holds no connection while a change
	 * function runs. The group commit cannot be used while a transaction is writing the
	 * key, or while the last write of the key is in doubt. In that case, one update at a
	 * time falls back to a transaction that locks the row, and the other updates retry
	 * the group commit afterwards. If all updates fell back, each would find the previous
	 * transaction still writing, and a busy key would never return to group commits.
	 */
	private void updateWithoutTransaction(StateKey key, Shard shard, Expiry expiry, Function<StateRow, Write> change) {
		while (!this.groups.update(key, shard, () -> committedRow(key, shard), change,
				(write) -> commitGroup(key, shard, expiry, write))) {
			try (KeyLocks.Lock _ = this.fallbackLocks.lock(key, KeyLocks.TIMEOUT)) {
				if (needsFallback(key, shard)) {
					this.transactions.inTransaction(() -> updateInTransaction(key, shard, expiry, change));
					return;
				}
			}
		}
	}

	/**
	 * Whether an update must fall back to a transaction, because another transaction is
	 * writing the key or the last write is in doubt. The cache does not distinguish the
	 * write of a group from the write of a transaction. This method therefore checks for
	 * a group first, and holds the key's lock so that no new group can begin.
	 */
	private boolean needsFallback(StateKey key, Shard shard) {
		try (KeyLocks.Lock _ = this.locks.lock(key, KeyLocks.TIMEOUT)) {
			return !this.groups.hasGroup(key, shard) && !canReadWithoutLock(key);
		}
	}

	/**
	 * Whether a key's committed row can be known without locking it: no write of the key
	 * is in progress, and none has an unknown outcome.
	 */
	private boolean canReadWithoutLock(StateKey key) {
		return !this.cache.isBeingWritten(key) && !this.cache.isInDoubt(key);
	}

	/**
	 * Returns a key's committed row from the cache or the table, or {@code null} if it
	 * cannot be known without locking the row.
	 */
	private @Nullable StateRow committedRow(StateKey key, Shard shard) {
		if (!canReadWithoutLock(key)) {
			return null;
		}
		StateRow cached = this.cache.get(key, shard);
		return (cached != null) ? cached : this.cache.load(key, shard, () -> this.table.read(key));
	}

	/**
	 * Writes and commits the result of a group of updates. One statement is usually
	 * enough. A transaction is used if the updates have also sent messages or set timers,
	 * or if their receipts cannot be inserted by the same statement.
	 */
	private void commitGroup(StateKey key, Shard shard, Expiry expiry, Write write) {
		Access access = this.cache.beginWrite(key);
		Outcome outcome = Outcome.UNKNOWN;
		try {
			if (write.outbox().isEmpty() && (write.receipts().isEmpty()
					|| this.table.canCommitReceiptsWith(write.after(), write.receipts()))) {
				replace(key, shard, expiry, write, (expected) -> this.table.replaceAndCommit(key, expected,
						write.after(), write.receipts(), shard));
			}
			else {
				// A listener may receive its message before the commit returns on this
				// thread. Invalidate the key first, so that the listener does not read a
				// stale value from the cache.
				this.cache.invalidate(key);
				// Guarantee S5: the messages must commit together with the new value.
				// Otherwise a failure could store one without the other.
				this.fence.inInternalTransaction(shard, () -> {
					replace(key, shard, expiry, write, (expected) -> this.table.replace(key, expected, write.after()));
					this.table.insertReceipts(key, write.receipts());
					write.outbox().write();
				});
			}
			outcome = Outcome.COMMITTED;
		}
		catch (OptimisticLockingFailureException ex) {
			// Nothing was written, so do not mark the key as in doubt. Otherwise the next
			// read would lock the row, and so insert an empty row for a key that may just
			// have been deleted from the table on purpose.
			outcome = Outcome.ROLLED_BACK;
			throw ex;
		}
		finally {
			this.cache.endWrite(access, outcome, new CachedRow(shard, write.after(), true));
			if (outcome != Outcome.COMMITTED) {
				this.liveObjects.discard(shard, key.key());
			}
		}
	}

	/**
	 * Writes the new row, and throws if the table no longer contains the row that the
	 * change started from. An unchanged value is written too, because that check prevents
	 * the commit of a message that is based on a stale value. A missing row is accepted
	 * only if the row had expired, because the cleanup may have deleted it. Any other
	 * missing row was deleted on purpose, and must not be recreated.
	 * @param statement writes the new row if the stored row equals the given row, and
	 * returns whether the row was written
	 */
	private static void replace(StateKey key, Shard shard, Expiry expiry, Write write, Predicate<StateRow> statement) {
		boolean staysAbsent = write.after() == write.before() && write.after().json == null;
		if (staysAbsent) {
			return;
		}
		boolean written = statement.test(write.before());
		if (!written && expiry.hasExpired(write.before())) {
			written = statement.test(StateRow.ABSENT);
		}
		if (!written) {
			shard.requireHeld();
			throw conflict(key);
		}
	}

	/**
	 * Fences this thread's transaction for the shard, updates a key in that transaction,
	 * and returns the new row.
	 */
	private StateRow updateInTransaction(StateKey key, Shard shard, Expiry expiry, Function<StateRow, Write> change) {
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

	private static OptimisticLockingFailureException conflict(StateKey key) {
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
			StateCache cache = WriteThrough.this.cache;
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
			StateRow current = WriteThrough.this.table.lock(this.key, seconds);
			WriteThrough.this.cache.markRowLocked(this.access);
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
			Runnable onRollback = WriteThrough.this.liveObjects.rollbackAction(shard, this.key, write.before());
			this.transaction.outcomeListeners().add((outcome) -> {
				if (outcome == Outcome.ROLLED_BACK && write.outbox().callerHasTransaction()) {
					onRollback.run();
				}
				else if (outcome != Outcome.COMMITTED) {
					// Discard all live objects of the key, because any of them may now
					// differ from the row. If the outcome is unknown, the value may have
					// been stored. If sm began this transaction, the caller has used its
					// objects before the transaction, so their use was not tracked.
					WriteThrough.this.liveObjects.discard(shard, this.key.key());
				}
			});
			// Throws if the transaction has timed out while the change was running.
			this.transaction.remainingSeconds(KeyLocks.TIMEOUT);
			if (!WriteThrough.this.table.replace(this.key, write.before(), write.after())) {
				shard.requireHeld();
				WriteThrough.this.liveObjects.discard(shard, this.key.key());
				throw conflict(this.key);
			}
			this.written = new CachedRow(shard, write.after(), false);
			WriteThrough.this.table.insertReceipts(this.key, write.receipts());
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
				WriteThrough.this.liveObjects.discard(this.written.shard(), this.key.key());
			}
			this.written = null;
		}

	}

	/** Identifies an update in progress by its key and the thread that runs it. */
	private record RunningUpdate(StateKey key, Thread thread) {
	}

}
