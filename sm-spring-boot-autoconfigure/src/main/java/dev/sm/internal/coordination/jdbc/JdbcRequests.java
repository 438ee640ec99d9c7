package dev.sm.internal.coordination.jdbc;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;

import javax.sql.DataSource;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.coordination.polling.PollingBackend.Deadline;
import org.jspecify.annotations.Nullable;

import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.io.ClassPathResource;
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

	private static final Pattern STATEMENT_END = Pattern.compile(";\\s*\\n");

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
			catch (BadSqlGrammarException ex) {
				this.tables = null;
				// another instance may be creating them
				if (!Boolean.TRUE.equals(this.settings.initializeSchema()) || !deadline.pause()) {
					throw missingTables(ex);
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

	private StoreAccessException missingTables(BadSqlGrammarException ex) {
		return new StoreAccessException("the coordination database does not have the tables '"
				+ this.settings.tablePrefix() + "STORE', ...: create them with the script in the documentation,"
				+ " or set 'sm.coordination.jdbc.initialize-schema' to 'always' (" + reason(ex) + ")", ex);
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
		ConnectionCallback<List<String>> metadata = (connection) -> List
			.of(connection.getMetaData().getDatabaseProductName(), connection.getMetaData().getURL());
		List<String> database = Objects.requireNonNull(this.jdbc.execute(metadata));
		Tables found = new Tables(this.jdbc, Database.of(database.get(0)), this.settings.tablePrefix());
		Boolean create = this.settings.initializeSchema();
		if (((create != null) ? create : isEmbedded(database.get(1))) && !exist(found)) {
			create(found);
		}
		return found;
	}

	private static boolean isEmbedded(String url) {
		return url.startsWith("jdbc:h2:") && !url.startsWith("jdbc:h2:tcp:") && !url.startsWith("jdbc:h2:ssl:");
	}

	/**
	 * Whether the tables exist. This is checked first, because the user may lack the
	 * permission to create them.
	 */
	private static boolean exist(Tables tables) {
		try {
			return !tables.query("select id from SM_STORE where id = 1", (row, number) -> row.getInt("id")).isEmpty();
		}
		catch (BadSqlGrammarException ex) {
			return false;
		}
	}

	private void create(Tables tables) {
		try {
			String script = new ClassPathResource(tables.database().schema(), JdbcRequests.class.getClassLoader())
				.getContentAsString(StandardCharsets.UTF_8);
			STATEMENT_END.splitAsStream(Tables.named(script, tables.prefix())).forEach(this.jdbc::execute);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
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
