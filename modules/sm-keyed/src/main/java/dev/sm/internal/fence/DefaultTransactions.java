package dev.sm.internal.fence;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

import javax.sql.DataSource;

import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.jdbc.JpaSessions;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeanWrapper;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Finds and begins transactions on the data source of the <em>default manager</em>, which
 * is the application's only or preferred transaction manager. Keyed states and messages
 * use these transactions. This class does not fence them, which is the task of
 * {@link JdbcFencedTransactions}. Thread-safe.
 */
public final class DefaultTransactions {

	/** The name of the bean property that holds the flush mode of a Hibernate session. */
	private static final String FLUSH_MODE = "hibernateFlushMode";

	/** The name of a transaction that is not marked at its begin, but by its work. */
	static final String MARKED_BY_WORK = "sm";

	private final PlatformTransactionManager manager;

	private final DataSource dataSource;

	private final OpenTransactions openTransactions;

	/** Begins or joins a transaction of the default manager. */
	private final TransactionTemplate transactions;

	/** Begins transactions that run only sm's statements, and no application code. */
	private final TransactionTemplate internalTransactions;

	/**
	 * @param dataSource the manager's data source, as returned by {@link DataSources#of}
	 */
	DefaultTransactions(PlatformTransactionManager manager, DataSource dataSource, OpenTransactions openTransactions) {
		this.manager = manager;
		this.dataSource = dataSource;
		this.openTransactions = openTransactions;
		this.transactions = new TransactionTemplate(manager);
		this.internalTransactions = new TransactionTemplate(
				createInternalManager((ConfigurableTransactionManager) manager, dataSource, openTransactions));
	}

	/**
	 * Creates the manager for sm's internal transactions, each of which may write on
	 * behalf of many callers. These transactions can be fenced, and the next owner can
	 * terminate them, but no other listeners apply to them. The application's manager is
	 * unsuitable for two reasons. It could flush the JPA entities of one caller. It could
	 * also block in {@link TransactionLimiter} behind transactions that are themselves
	 * waiting for the internal write.
	 */
	private static JdbcTransactionManager createInternalManager(ConfigurableTransactionManager original,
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
	 * Whether every transaction is known to use the primary database. This is only
	 * certain for a JDBC transaction manager on a plain Hikari pool. A wrapper or a
	 * subclass of the pool may route to a tenant's database, and so may Hibernate.
	 */
	boolean alwaysUsesPrimaryDatabase() {
		return this.manager instanceof DataSourceTransactionManager
				&& this.dataSource.getClass().getName().equals("com.zaxxer.hikari.HikariDataSource");
	}

	/**
	 * Returns this thread's transaction on the default manager's data source, or
	 * {@code null} if it has none.
	 */
	@SuppressWarnings("ReferenceEquality")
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
	 * still accepts statements. This includes a transaction that has started to commit,
	 * because JPA still flushes its changes at that stage.
	 */
	public boolean hasTransaction() {
		return current() != null || this.openTransactions.isCommitting(this.dataSource);
	}

	/**
	 * Whether this thread is in a callback that runs after a commit or a rollback, where
	 * Spring still reports an active transaction. In most of these callbacks, transaction
	 * synchronization is already inactive. Two cases need a separate check:
	 * synchronization is still active in {@code afterCommit}, and it becomes active again
	 * if a callback calls a {@code @Transactional} method.
	 */
	public boolean isAfterTransaction() {
		boolean synchronizationEnded = TransactionSynchronizationManager.isActualTransactionActive()
				&& !TransactionSynchronizationManager.isSynchronizationActive();
		return !hasTransaction() && (synchronizationEnded || this.openTransactions.isEnding(this.dataSource));
	}

	/**
	 * Whether this thread has an open-in-view session that may hold a connection, but has
	 * no transaction. JDBC code can use the session's connection only inside a
	 * transaction. A session without a connection does not count, because a transaction
	 * would make it acquire a connection and keep it for the rest of the request.
	 */
	public boolean hasIdleSession() {
		return !TransactionSynchronizationManager.isActualTransactionActive()
				&& !TransactionSynchronizationManager.hasResource(this.dataSource)
				&& JpaSessions.mayHoldConnection(this.manager);
	}

	/**
	 * Runs statements in a transaction on the connection of an idle open-in-view session.
	 * The commit does not flush the session's pending changes.
	 */
	public <T> T inIdleSession(Supplier<T> statements) {
		AtomicReference<T> result = new AtomicReference<>();
		commitOwnStatements(this.transactions, () -> result.set(statements.get()));
		return Objects.requireNonNull(result.get());
	}

	private void commitOwnStatements(TransactionTemplate template, Runnable statements) {
		try {
			commitWithoutFlush(template, statements);
		}
		catch (TransactionException ex) {
			// Unless a DataAccessException is among the causes, Spring MVC mistakes a
			// closed database connection for a disconnected client, and responds with
			// 200.
			throw new DataAccessResourceFailureException(ex.getMessage(), ex);
		}
	}

	/**
	 * Runs work in a transaction whose commit does not flush Hibernate's session. With
	 * open-in-view, all transactions of a request share one session, so its pending
	 * changes would otherwise be committed here, without a fence.
	 */
	void commitWithoutFlush(Runnable work) {
		commitWithoutFlush(this.transactions, work);
	}

	private void commitWithoutFlush(TransactionTemplate template, Runnable work) {
		BeanWrapper session = JpaSessions.current(this.manager);
		if (session == null || !session.isWritableProperty(FLUSH_MODE)) {
			template.executeWithoutResult((status) -> work.run());
			return;
		}
		Object mode = session.getPropertyValue(FLUSH_MODE);
		try {
			template.executeWithoutResult((status) -> {
				// Set the flush mode inside the transaction, because Spring enables
				// flushing when a transaction begins.
				session.setPropertyValue(FLUSH_MODE, "MANUAL");
				work.run();
			});
		}
		finally {
			session.setPropertyValue(FLUSH_MODE, mode);
		}
	}

	/**
	 * Runs work in this thread's transaction, or else in a new transaction of the default
	 * manager.
	 */
	public <T extends @Nullable Object> T inTransaction(Supplier<T> work) {
		return this.transactions.execute((status) -> work.get());
	}

	/**
	 * Runs statements in a new transaction of the default manager, which selects this
	 * thread's tenant. The commit does not flush an open-in-view session. The statements
	 * must mark the transaction before they lock a row.
	 * @param isolation a constant of {@link TransactionDefinition}
	 */
	public void inNewTransaction(int isolation, Consumer<TransactionState> statements) {
		TransactionTemplate template = new TransactionTemplate(this.manager);
		template.setName(MARKED_BY_WORK);
		template.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
		template.setIsolationLevel(isolation);
		commitOwnStatements(template, () -> statements.accept(Objects.requireNonNull(current())));
	}

	/** Runs work as if this thread had no transaction. */
	public void suspendDuring(Runnable work) {
		TransactionTemplate template = new TransactionTemplate(this.manager);
		template.setPropagationBehavior(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);
		template.executeWithoutResult((status) -> work.run());
	}

	/**
	 * Runs sm's own statements in a new internal transaction, which the next owner of any
	 * of some shards can end. The statements must check the fence. The calling thread
	 * must not be in a transaction.
	 * @param statements returns false to roll back, which is then the result
	 */
	public boolean inInternalTransaction(List<Shard> shards, BooleanSupplier statements) {
		TransactionTemplate template = new TransactionTemplate(
				Objects.requireNonNull(this.internalTransactions.getTransactionManager()));
		template.setName(MARKED_BY_WORK);
		return template.execute((status) -> {
			Objects.requireNonNull(current()).markAll(shards);
			boolean commits = statements.getAsBoolean();
			if (!commits) {
				status.setRollbackOnly();
			}
			return commits;
		});
	}

	/**
	 * Runs sm's own statements in this thread's transaction, or else in a new internal
	 * transaction. The default manager is not used for the new transaction, because it
	 * would open a JPA session, which fails if the application requires a tenant.
	 */
	public <T> T atomically(Supplier<T> statements) {
		return hasTransaction() ? statements.get() : this.internalTransactions.execute((status) -> statements.get());
	}

}
