package dev.sm.internal.coordination.jdbc;

import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;

import javax.sql.DataSource;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.coordination.polling.PollingBackend.Deadline;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.schema.SchemaException;
import org.jspecify.annotations.Nullable;

import org.springframework.core.NestedExceptionUtils;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.CannotGetJdbcConnectionException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Executor of database requests, which retries until the deadline if a request certainly
 * had no effect. This happens after a deadlock, a lost connection, or a restart of the
 * database.
 */
final class JdbcRequests implements AutoCloseable {

	private final JdbcCoordinationStore.Settings settings;

	private final ConnectionPool pool;

	private final JdbcTemplate jdbc;

	private final TransactionTemplate transactions;

	private volatile @Nullable Tables tables;

	private Runnable changed = () -> {
	};

	private @Nullable PostgreSqlListener notifications;

	JdbcRequests(JdbcCoordinationStore.Settings settings) {
		this.settings = settings;
		this.pool = new ConnectionPool(settings.dataSource(), settings.requestTimeout());
		this.jdbc = new JdbcTemplate(this.pool);
		this.transactions = new TransactionTemplate(new Transactions(this.pool));
	}

	/** Registers a callback for changes, if the database supports notifications. */
	synchronized void listen(Runnable changed) {
		this.changed = changed;
	}

	private synchronized void listen(Database database) {
		if (database == Database.POSTGRESQL && this.notifications == null) {
			this.notifications = PostgreSqlListener.start(this.pool, this.changed);
		}
	}

	/** Executes one statement that may be executed twice. */
	<T> T statement(Deadline deadline, Function<Tables, T> statement) {
		return repeat(deadline, new boolean[1], () -> statement.apply(tables()));
	}

	/** Executes statements together or not at all. */
	<T> T transaction(Deadline deadline, Function<Tables, T> statements) {
		boolean[] sent = new boolean[1];
		return repeat(deadline, sent, () -> {
			Tables known = tables();
			return this.transactions.execute((status) -> {
				T result = statements.apply(known);
				if (deadline.left().isNegative()) {
					throw new CoordinationException("the transaction timed out and was rolled back");
				}
				sent[0] = true;
				return result;
			});
		});
	}

	private <T> T repeat(Deadline deadline, boolean[] sent, Supplier<T> request) {
		while (true) {
			try {
				return request.get();
			}
			catch (SchemaException ex) {
				throw new StoreAccessException(String.valueOf(ex.getMessage()), ex);
			}
			catch (BadSqlGrammarException ex) {
				// the next try finds out whether the tables are gone
				this.tables = null;
				if (sent[0] || !deadline.pause()) {
					throw new StoreAccessException("the coordination database refused: " + reason(ex), ex);
				}
			}
			catch (DataAccessException | TransactionException ex) {
				if (sent[0] || isUnreachable(ex, deadline) || !deadline.pause()) {
					throw new CoordinationException("the coordination database failed: " + reason(ex), ex);
				}
			}
		}
	}

	/**
	 * Whether to stop retrying while there is time to report the reason, such as a wrong
	 * password.
	 */
	private boolean isUnreachable(Exception ex, Deadline deadline) {
		return (ex instanceof CannotGetJdbcConnectionException || ex instanceof CannotCreateTransactionException)
				&& deadline.left().multipliedBy(2).compareTo(this.settings.requestTimeout()) < 0;
	}

	private static String reason(Exception ex) {
		Throwable root = NestedExceptionUtils.getMostSpecificCause(ex);
		return (root.getMessage() != null) ? root.getMessage() : root.getClass().getSimpleName();
	}

	private Tables tables() {
		Tables known = this.tables;
		if (known == null) {
			known = find();
			this.tables = known;
			listen(known.database());
		}
		return known;
	}

	private Tables find() {
		ConnectionCallback<Tables> prepare = (connection) -> {
			Database database = Database.of(connection.getMetaData().getDatabaseProductName());
			new Schema(this.settings.tablePrefix(), this.settings.initializeSchema()).prepare(connection,
					Schema.Script.COORDINATION);
			return new Tables(this.jdbc, database, this.settings.tablePrefix());
		};
		return Objects.requireNonNull(this.jdbc.execute(prepare));
	}

	@Override
	public synchronized void close() {
		if (this.notifications != null) {
			this.notifications.close();
		}
		this.pool.close();
	}

	/**
	 * Transactions that fail with the first failure, and not with that of the rollback.
	 */
	private static final class Transactions extends JdbcTransactionManager {

		Transactions(DataSource pool) {
			super(pool);
		}

		@Override
		protected void doRollback(DefaultTransactionStatus status) {
			try {
				super.doRollback(status);
			}
			catch (DataAccessException | TransactionException ex) {
				// the connection is cut: the database rolls back
			}
		}

	}

}
