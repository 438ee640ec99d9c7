package dev.sm.internal.fence;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;

import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Limits the transactions that run for shards, before they take a connection from the
 * pool. There are three limits:
 * <ul>
 * <li>Per key of a keyed method. The writing transactions of one key mostly wait for the
 * same rows, and a busy key would otherwise hold all connections while it waits.
 * <li>Per inbox. Its listeners may all hang on the same remote server, and would
 * otherwise stop all other work.
 * <li>In total, one less than the size of the pool. A transaction may be waiting for a
 * state update that runs outside any transaction, and that update needs a connection to
 * finish. Even a read-only one may need a second connection, for a write-behind value
 * that its snapshot or replica lacks.
 * </ul>
 * A listener waits for as long as its shard is owned, because a timeout would count as a
 * failed attempt of its message. Thread-safe.
 */
final class TransactionLimiter implements TransactionExecutionListener {

	/**
	 * How many transactions of one key may be open at once. It is more than one, so that
	 * a single long transaction does not block its key.
	 */
	private static final int MAX_PER_KEY = 2;

	/** The permit of this thread's outermost limited transaction, if it has one. */
	private static final ThreadLocal<@Nullable Permit> CURRENT_PERMIT = new ThreadLocal<>();

	private final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(TransactionLimiter.class),
			Duration.ofMinutes(1));

	private final InboxPermits inboxPermits;

	/** Has an entry only while a transaction of the key is open or waiting. */
	private final Map<CurrentShard.Key, KeyLimit> keyLimits = new ConcurrentHashMap<>();

	/**
	 * How long a transaction may wait to begin, for all limits together. A listener only
	 * logs a warning then.
	 */
	private final Duration timeout;

	/** Enforces the total limit: one permit for each pooled connection but one. */
	private final Semaphore connectionPermits;

	TransactionLimiter(Duration timeout, int poolSize) {
		this.timeout = timeout;
		int total = Math.max(1, poolSize - 1);
		this.connectionPermits = new Semaphore(total, true);
		this.inboxPermits = new InboxPermits(total);
	}

	@Override
	public void beforeBegin(TransactionExecution transaction) {
		// Only transactions for a shard are limited. A nested one needs no
		// permit: it would wait for transactions that are waiting for its outer one.
		Shard shard = CurrentShard.get();
		if (shard == null || CURRENT_PERMIT.get() != null) {
			return;
		}
		ListenerScope listener = ListenerScope.current();
		CURRENT_PERMIT.set(
				(listener != null) ? new Permit(transaction, null, acquireForListener(listener, ManagedShard.of(shard)))
						: acquireWithTimeout(transaction));
	}

	/**
	 * Waits for the permits of a listener, and returns the action that releases them. It
	 * needs none of its key, because an inbox runs only one listener for each key.
	 */
	private Runnable acquireForListener(ListenerScope listener, ManagedShard shard) {
		Runnable releaseInboxPermit = () -> this.inboxPermits.release(listener);
		if (acquireWhileOwned((deadline) -> this.inboxPermits.tryAcquire(listener, deadline), releaseInboxPermit,
				listener, shard)) {
			if (acquireWhileOwned((deadline) -> acquire(this.connectionPermits, deadline),
					this.connectionPermits::release, listener, shard)) {
				return () -> {
					this.connectionPermits.release();
					releaseInboxPermit.run();
				};
			}
			releaseInboxPermit.run();
		}
		RuntimeException refusal = new CannotCreateTransactionException("A listener of inbox '" + listener.inbox()
				+ "' " + (shard.isValid() ? "was interrupted" : "lost its shard")
				+ " while it waited to begin a transaction. Its message comes again");
		listener.recordRefusal(refusal);
		throw refusal;
	}

	/**
	 * Returns false, without a permit, if the shard is lost or the thread is interrupted
	 * during the wait.
	 * @param acquire waits for the permit until a {@link System#nanoTime()}
	 */
	private boolean acquireWhileOwned(LongPredicate acquire, Runnable release, ListenerScope listener,
			ManagedShard shard) {
		if (acquire.test(System.nanoTime())) {
			return true;
		}
		while (!acquire.test(System.nanoTime() + this.timeout.toNanos())) {
			if (!shard.isValid() || Thread.currentThread().isInterrupted()) {
				return false;
			}
			this.logger.atLevel(Level.WARN, listener.inbox())
				.log("A listener of inbox '{}' has waited {} ms to begin a transaction, and goes on waiting. "
						+ "The inboxes have these numbers of transactions: {}. Make no slow calls in a transaction",
						listener.inbox(), this.timeout.toMillis(), this.inboxPermits.holders());
		}
		// The next owner may have handled this message and later ones meanwhile.
		if (!shard.isValid()) {
			release.run();
			return false;
		}
		return true;
	}

	/** Waits for the permits of a call, a job or a handler. */
	private Permit acquireWithTimeout(TransactionExecution transaction) {
		long deadlineNanos = System.nanoTime() + this.timeout.toNanos();
		// a job or a handler's callback has no key
		CurrentShard.Key key = transaction.isReadOnly() ? null : CurrentShard.key();
		Runnable releaseKeyPermit = (key != null) ? acquireKeyPermit(key, deadlineNanos) : null;
		if (!acquire(this.connectionPermits, deadlineNanos)) {
			if (releaseKeyPermit != null) {
				releaseKeyPermit.run();
			}
			throw new CannotCreateTransactionException("A transaction did not get a connection within "
					+ this.timeout.toMillis() + " ms, because those of other keys have them all. Keep them short, or "
					+ "raise 'spring.datasource.hikari.maximum-pool-size'");
		}
		return new Permit(transaction, releaseKeyPermit, this.connectionPermits::release);
	}

	/** Waits for one of a key's permits, and returns the action that releases it. */
	private Runnable acquireKeyPermit(CurrentShard.Key key, long deadlineNanos) {
		KeyLimit limit = this.keyLimits.merge(key, new KeyLimit(new Semaphore(MAX_PER_KEY, true), 1),
				(old, first) -> old.plus(1));
		if (!acquire(limit.permits(), deadlineNanos)) {
			unregisterTransaction(key);
			throw new CannotCreateTransactionException("A transaction did not get its turn within "
					+ this.timeout.toMillis() + " ms: " + MAX_PER_KEY + " others for the same key of service '"
					+ key.service() + "' are open. Keep them short, and make those that only read 'readOnly'");
		}
		return () -> {
			limit.permits().release();
			unregisterTransaction(key);
		};
	}

	private static boolean acquire(Semaphore permits, long deadlineNanos) {
		try {
			return permits.tryAcquire(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			// Still take a permit that is free, because a job's run that was interrupted
			// may want to save a checkpoint.
			return permits.tryAcquire();
		}
	}

	/** Counts one transaction less for a key, and forgets the key after the last. */
	private void unregisterTransaction(CurrentShard.Key key) {
		this.keyLimits.computeIfPresent(key, (same, limit) -> (limit.transactions() > 1) ? limit.plus(-1) : null);
	}

	@Override
	public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
		Permit permit = CURRENT_PERMIT.get();
		if (permit == null || permit.transaction != transaction) {
			return;
		}
		if (TransactionSynchronizationManager.isSynchronizationActive()) {
			TransactionSynchronizationManager.registerSynchronization(permit);
		}
		else {
			permit.afterCompletion(TransactionSynchronization.STATUS_UNKNOWN);
		}
	}

	private static void releaseConnectionPermit(TransactionExecution transaction) {
		Permit permit = CURRENT_PERMIT.get();
		if (permit != null && permit.transaction == transaction) {
			CURRENT_PERMIT.remove();
			permit.releaseConnection.run();
		}
	}

	/**
	 * Releases the permit for a connection after the application's callbacks, which still
	 * hold that connection. If they needed a new permit for a transaction of their own,
	 * they would wait for threads that wait for their connections.
	 */
	static final class Releaser implements TransactionExecutionListener {

		@Override
		public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
			releaseConnectionPermit(transaction);
		}

		@Override
		public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
			releaseConnectionPermit(transaction);
		}

	}

	/** The right of a transaction to be open, and the actions that give it back. */
	private static final class Permit implements TransactionSynchronization {

		private final TransactionExecution transaction;

		private final @Nullable Runnable releaseKey;

		private final Runnable releaseConnection;

		Permit(TransactionExecution transaction, @Nullable Runnable releaseKey, Runnable releaseConnection) {
			this.transaction = transaction;
			this.releaseKey = releaseKey;
			this.releaseConnection = releaseConnection;
		}

		/** The key's rows are unlocked now, so its next transaction need not wait. */
		@Override
		public void afterCompletion(int status) {
			if (this.releaseKey != null) {
				this.releaseKey.run();
			}
			// Spring may not call the Releaser then, as when a callback has thrown a
			// TransactionException before the commit.
			if (status == STATUS_UNKNOWN) {
				releaseConnectionPermit(this.transaction);
			}
		}

	}

	/** The permits of one key, and the number of transactions that hold or await one. */
	private static final class KeyLimit {

		private final Semaphore permits;

		private final int transactions;

		KeyLimit(Semaphore permits, int transactions) {
			this.permits = permits;
			this.transactions = transactions;
		}

		Semaphore permits() {
			return this.permits;
		}

		int transactions() {
			return this.transactions;
		}

		KeyLimit plus(int change) {
			return new KeyLimit(this.permits, this.transactions + change);
		}

	}

}
