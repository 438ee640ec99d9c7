package dev.sm.internal.handler.fence;

import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.concurrent.Callable;

import javax.sql.DataSource;

import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.transaction.FencedTransactions;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.ResourceTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Fenced transactions in one database, which has a row with the highest epoch of each
 * shard. The next owner raises it before its handler adds the shard. Each transaction
 * compares and locks it just before the commit. This does not depend on clocks, and works
 * with every isolation level from read committed up.
 */
public final class JdbcFencedTransactions implements FencedTransactions {

	private final DataSource dataSource;

	private final EpochTable epochs;

	private final TransactionTemplate transactions;

	private final TransactionTemplate raising;

	private final boolean bindsDataSource;

	/**
	 * Creates fenced transactions.
	 * @param transactionManager runs the application's transactions in that database
	 * @param raiseTimeout how long the next owner waits for a former one that was paused
	 * while it committed: 1 s or more
	 * @param createTable whether to create the table {@code sm_shard_epoch} if it is
	 * absent; {@code null}: only in an embedded database
	 * @throws IllegalStateException if the database or the table is not available
	 */
	public JdbcFencedTransactions(DataSource dataSource, PlatformTransactionManager transactionManager,
			Duration raiseTimeout, @Nullable Boolean createTable) {
		this.dataSource = dataSource;
		this.epochs = new EpochTable(dataSource);
		this.bindsDataSource = transactionManager instanceof ResourceTransactionManager;
		this.transactions = new TransactionTemplate(transactionManager);
		this.raising = new TransactionTemplate(transactionManager);
		this.raising.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		this.raising.setTimeout((int) Math.max(1, raiseTimeout.toSeconds()));
		this.epochs.prepare(createTable);
	}

	@Override
	public <T extends @Nullable Object> T call(Shard shard, Callable<T> work) {
		shard.requireHeld();
		return this.transactions.execute((status) -> {
			join(shard);
			try {
				return work.call();
			}
			catch (RuntimeException ex) {
				throw ex;
			}
			catch (Exception ex) {
				throw new UndeclaredThrowableException(ex,
						"work for shard '" + shard.id() + "' failed: " + ex.getMessage());
			}
		});
	}

	@Override
	public void join(Shard shard) {
		if (!TransactionSynchronizationManager.isActualTransactionActive()
				|| (this.bindsDataSource && !TransactionSynchronizationManager.hasResource(this.dataSource))) {
			throw new IllegalTransactionStateException("shard '" + shard.id()
					+ "' needs a transaction of its database, and there is none; annotate the method with"
					+ " @Transactional, or use run(Shard, Runnable)");
		}
		shard.requireHeld();
		TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
			@Override
			public void beforeCommit(boolean readOnly) {
				if (!readOnly) {
					claim(shard);
				}
			}
		});
	}

	/**
	 * Prevents every earlier owner of a shard from committing.
	 * @param shard the shard that this participant received
	 * @throws ShardNotHeldException if the shard has a later owner
	 */
	public void raise(Shard shard) {
		this.raising.executeWithoutResult((status) -> claim(shard));
	}

	/**
	 * Locks the row of a shard. If the transaction has an older snapshot, it cannot lock
	 * a row that has changed since, and the database reports that with its own error.
	 */
	private void claim(Shard shard) {
		try {
			if (this.epochs.claim(shard)) {
				return;
			}
		}
		catch (DataAccessException ex) {
			if (shard.held()) {
				throw ex;
			}
			throw notHeld(shard, ex);
		}
		throw notHeld(shard, null);
	}

	private static ShardNotHeldException notHeld(Shard shard, @Nullable Exception cause) {
		ShardNotHeldException ex = new ShardNotHeldException(shard.service(), shard.id(), shard.epoch());
		ex.initCause(cause);
		return ex;
	}

}
