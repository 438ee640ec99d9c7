package dev.sm.internal.fence;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

import javax.sql.DataSource;

import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.jdbc.JpaSessions;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeanWrapper;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Finds and begins transactions on the data source of the <em>default manager</em>, which
 * is the application's only or preferred transaction manager. States and messages use
 * them. Nothing here fences a transaction; {@link JdbcFencedTransactions} does that.
 * Thread-safe.
 */
public final class DefaultTransactions {

	/** The property of a Hibernate session that says when it writes its changes. */
	private static final String FLUSH_MODE = "hibernateFlushMode";

	private final PlatformTransactionManager manager;

	private final DataSource dataSource;

	private final OpenTransactions openTransactions;

	/** Begins or joins a transaction of the default manager. */
	private final TransactionTemplate transactions;

	/** Begins transactions that run only sm's statements, and no application code. */
	private final TransactionTemplate internalTransactions;

	/**
	 * @param dataSource what {@link DataSources#of} has returned for the manager
	 */
	DefaultTransactions(PlatformTransactionManager manager, DataSource dataSource, OpenTransactions openTransactions) {
		this.manager = manager;
		this.dataSource = dataSource;
		this.openTransactions = openTransactions;
		this.transactions = new TransactionTemplate(manager);
		this.internalTransactions = new TransactionTemplate(
				internalManager((ConfigurableTransactionManager) manager, dataSource, openTransactions));
	}

	/**
	 * Creates the manager for sm's own transactions, which write for many callers at
	 * once. They are fenced, and the next owner can end them, but they get no other
	 * listener. The application's manager will not do: it could flush one caller's JPA
	 * entities, and it would wait in {@link TransactionLimiter} behind transactions that
	 * are themselves waiting for this write.
	 */
	private static JdbcTransactionManager internalManager(ConfigurableTransactionManager original,
			DataSource dataSource, OpenTransactions openTransactions) {
		JdbcTransactionManager manager = new JdbcTransactionManager(dataSource);
		original.getTransactionExecutionListeners()
			.stream()
			.filter(OrphanedTransactionReaper.class::isInstance)
			.forEach(manager::addListener);
		openTransactions.listenTo(manager, dataSource);
		return manager;
	}

	DataSource dataSource() {
		return this.dataSource;
	}

	/**
	 * Whether every transaction is known to go to the primary database. Only plain JDBC
	 * on a plain pool is certain. A wrapper or a subclass of the pool may route to a
	 * tenant's database, and so may Hibernate.
	 */
	boolean alwaysUsesPrimaryDatabase() {
		return this.manager instanceof DataSourceTransactionManager
				&& this.dataSource.getClass().getName().equals("com.zaxxer.hikari.HikariDataSource");
	}

	/**
	 * Returns this thread's transaction on the default manager's data source, or
	 * {@code null} if it has none.
	 */
	public @Nullable TransactionState current() {
		for (TransactionState transaction : this.openTransactions.current()) {
			if (transaction.dataSource() == this.dataSource) {
				return transaction;
			}
		}
		return null;
	}

	/**
	 * Whether this thread has a transaction on the default manager's data source that
	 * still accepts statements. That includes one whose commit has begun, while JPA
	 * flushes into it.
	 */
	public boolean hasTransaction() {
		return current() != null || this.openTransactions.isCommitting(this.dataSource);
	}

	/**
	 * Whether this thread is in a callback after a commit or a rollback, where Spring
	 * still reports a transaction. Spring ends the synchronization before most of them,
	 * but not before {@code afterCommit}, and begins it again if one calls a
	 * {@code @Transactional} method.
	 */
	public boolean isAfterTransaction() {
		boolean synchronizationEnded = TransactionSynchronizationManager.isActualTransactionActive()
				&& !TransactionSynchronizationManager.isSynchronizationActive();
		return !hasTransaction() && (synchronizationEnded || this.openTransactions.isEnding(this.dataSource));
	}

	/**
	 * Whether this thread is between the transactions of a request with open-in-view, and
	 * its session may hold a connection, which JDBC can reach only in a transaction. A
	 * session without one must be left alone, or it would take one for the rest of the
	 * request.
	 */
	public boolean hasIdleSession() {
		return !TransactionSynchronizationManager.isActualTransactionActive()
				&& !TransactionSynchronizationManager.hasResource(this.dataSource)
				&& JpaSessions.mayHoldConnection(this.manager);
	}

	/**
	 * Commits statements on the connection of an idle session, without its pending
	 * changes.
	 */
	public <T> T inIdleSession(Supplier<T> statements) {
		AtomicReference<T> result = new AtomicReference<>();
		try {
			commitWithoutFlush(() -> result.set(statements.get()));
		}
		catch (TransactionException ex) {
			// Spring MVC takes a closed connection for a client that has left, and
			// answers 200, unless a DataAccessException is among the causes.
			throw new DataAccessResourceFailureException(ex.getMessage(), ex);
		}
		return Objects.requireNonNull(result.get());
	}

	/**
	 * Runs work in a transaction whose commit does not flush Hibernate's session. With
	 * open-in-view, all transactions of a request share one session, so its pending
	 * changes would otherwise be committed here, without a fence.
	 */
	void commitWithoutFlush(Runnable work) {
		BeanWrapper session = JpaSessions.current(this.manager);
		if (session == null || !session.isWritableProperty(FLUSH_MODE)) {
			this.transactions.executeWithoutResult((status) -> work.run());
			return;
		}
		Object mode = session.getPropertyValue(FLUSH_MODE);
		try {
			this.transactions.executeWithoutResult((status) -> {
				// only now, because Spring turns flushing on when a transaction begins
				session.setPropertyValue(FLUSH_MODE, "MANUAL");
				work.run();
			});
		}
		finally {
			session.setPropertyValue(FLUSH_MODE, mode);
		}
	}

	/** Runs work in this thread's transaction, or in a new one of the default manager. */
	public <T extends @Nullable Object> T inTransaction(Supplier<T> work) {
		return this.transactions.execute((status) -> work.get());
	}

	/** Runs sm's own statements in a new transaction. This thread must have none. */
	void inInternalTransaction(Runnable statements) {
		this.internalTransactions.executeWithoutResult((status) -> statements.run());
	}

	/**
	 * Runs sm's own statements in this thread's transaction, or else in a new internal
	 * one. The default manager would open a JPA session for that, which fails where the
	 * application insists on a tenant.
	 */
	public <T> T atomically(Supplier<T> statements) {
		return hasTransaction() ? statements.get() : this.internalTransactions.execute((status) -> statements.get());
	}

}
