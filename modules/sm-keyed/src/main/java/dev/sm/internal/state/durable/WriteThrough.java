package dev.sm.internal.state.durable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

import dev.sm.internal.fence.DefaultTransactions;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.message.Outbox;
import dev.sm.internal.state.group.SharedWrites;
import dev.sm.internal.state.group.Write;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.live.LiveObjects;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.table.DurableStrategy;
import dev.sm.internal.state.table.Expiry;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.StateCache;
import dev.sm.internal.state.table.StateRow;
import dev.sm.shard.Shard;

import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The strategy for durable states in a database: each update is written to the table
 * before the call returns. This class serves the reads, and passes each update to
 * {@link TransactionalUpdates} if its caller has a transaction, and otherwise to
 * {@link GroupedUpdates}. Thread-safe.
 */
public final class WriteThrough implements DurableStrategy {

	private final JdbcStateTable table;

	private final JdbcFencedTransactions fence;

	private final DefaultTransactions transactions;

	private final StateCache cache;

	private final TransactionalUpdates transactional;

	private final GroupedUpdates grouped;

	/**
	 * The updates in progress, each with the row that was passed to its change function.
	 * The map is used to serve a change function that reads its own key, and to detect a
	 * nested update of that key.
	 */
	private final Map<RunningUpdate, StateRow> runningUpdates = new ConcurrentHashMap<>();

	public WriteThrough(JdbcStateTable table, StateCache cache, LiveObjects liveObjects, SharedWrites sharedWrites) {
		this.table = table;
		this.fence = table.fence();
		this.transactions = this.fence.transactions();
		this.cache = cache;
		// A key's lock is held while an update reads the row from memory and runs its
		// change function, but not during the commit.
		KeyLocks locks = new KeyLocks();
		GroupCommit groups = new GroupCommit(locks);
		this.transactional = new TransactionalUpdates(table, cache, liveObjects, locks, groups);
		this.grouped = new GroupedUpdates(table, cache, liveObjects, locks, groups, sharedWrites, this.transactional);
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
			return this.transactional.resolveInDoubt(key, shard);
		}
		// Do not cache the row if a former owner can still change it, or if it comes
		// from a replica, which may lag behind.
		return (tryFenceOutFormerOwners(shard) && !this.table.readsReplica())
				? this.cache.load(key, shard, () -> this.table.read(key)) : this.table.read(key);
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
				this.transactional.update(key, shard, expiry, changeWithOutbox);
			}
			else if (isInTransaction() || !tryFenceOutFormerOwners(shard)) {
				this.transactional.updateInOwnTransaction(key, shard, expiry, changeWithOutbox);
			}
			else {
				this.grouped.update(key, shard, expiry, changeWithOutbox);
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

	/** Identifies an update in progress by its key and the thread that runs it. */
	private record RunningUpdate(StateKey key, Thread thread) {
	}

}
