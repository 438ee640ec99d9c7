package dev.sm.internal.coordination.jdbc;

import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.coordination.polling.PollingBackend.Deadline;
import dev.sm.internal.jdbc.ApplicationPool;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.schema.SchemaException;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;

/**
 * Executor of database requests, which retries until the deadline if a request certainly
 * had no effect. This happens after a deadlock, a lost connection, or a restart of the
 * database.
 * <p>
 * Beside a Hikari pool it has connections of its own. From any other data source it
 * borrows one for each request.
 */
final class JdbcRequests implements AutoCloseable {

	/** These statements change nothing, but fail if the user lacks the right. */
	private static final List<String> RIGHTS_PROBES = List.of("update sm_store set revision = 0 where 1 = 0",
			"update sm_key set revision = 0 where 1 = 0", "delete from sm_key where 1 = 0",
			"update sm_session set renewals = 0 where 1 = 0", "delete from sm_session where 1 = 0");

	private final JdbcCoordinationStore.Settings settings;

	private final PhysicalConnections physical;

	private final @Nullable StorePool pool;

	private volatile Runnable changed = () -> {
	};

	private volatile @Nullable PostgreSqlListener notifications;

	private volatile boolean tablesFound;

	/** Whether each connection of the pool has the time limit of a statement already. */
	private volatile boolean sessionsLimited = true;

	private boolean closed;

	JdbcRequests(JdbcCoordinationStore.Settings settings) {
		this.settings = settings;
		this.physical = new PhysicalConnections(settings.dataSource(), settings.requestTimeout());
		this.pool = ApplicationPool.isHikari(settings.dataSource())
				? new StorePool(this::login, settings.requestTimeout()) : null;
	}

	/** Registers a callback for changes, if the database supports notifications. */
	void listen(Runnable changed) {
		this.changed = changed;
	}

	/** Executes one statement that may be executed twice. */
	<T> T statement(Deadline deadline, Function<Tables, T> statement) {
		return runWithRetries(deadline, new boolean[1], () -> run(single(statement)));
	}

	/**
	 * Like {@link #statement}, but waits for no other request.
	 * @param statement renews a session, and returns whether it has found it
	 */
	boolean renewal(Deadline deadline, Function<Tables, Boolean> statement) {
		StorePool pool = this.pool;
		return (pool != null)
				? runWithRetries(deadline, new boolean[1],
						() -> pool.renew((connection) -> run(single(statement), connection)))
				: statement(deadline, statement);
	}

	private <T> Request<T> single(Function<Tables, T> statement) {
		return (connection) -> statement
			.apply((this.pool != null && this.sessionsLimited) ? connection.tables() : connection.queueTimeouts());
	}

	/** Executes statements together or not at all. */
	<T> T transaction(Deadline deadline, Function<Tables, T> statements) {
		boolean[] sent = new boolean[1];
		Request<T> request = (connection) -> connection.transaction((tables) -> {
			T result = statements.apply(tables);
			if (deadline.left().isNegative()) {
				throw new CoordinationException("the transaction timed out and was rolled back");
			}
			sent[0] = true;
			return result;
		});
		return runWithRetries(deadline, sent, () -> run(request));
	}

	private <T> T runWithRetries(Deadline deadline, boolean[] sent, Attempt<T> attempt) {
		while (true) {
			Duration before = deadline.left();
			CoordinationException reason;
			try {
				return attempt.run();
			}
			catch (SQLException | DataAccessException | SchemaException ex) {
				reason = StoreExceptionTranslator.translate(ex);
			}
			// a try that has too little time ends in a timeout, which hides the reason
			Duration needed = before.minus(deadline.left()).plus(this.settings.requestTimeout().dividedBy(4));
			if (sent[0] || reason instanceof StoreAccessException || deadline.left().compareTo(needed) < 0
					|| !deadline.backOff()) {
				throw reason;
			}
		}
	}

	private <T> T run(Request<T> request) throws SQLException {
		return (this.pool != null) ? this.pool.request((connection) -> run(request, connection))
				: run(request, borrow());
	}

	private <T> T run(Request<T> request, Connection taken) throws SQLException {
		try (StoreConnection connection = (this.pool != null) ? wrap(taken) : prepare(taken, !this.tablesFound)) {
			return request.run(connection);
		}
		catch (SQLException | DataAccessException ex) {
			if (StoreExceptionTranslator.isConnectionLost(ex)
					|| StoreExceptionTranslator.translate(ex) instanceof StoreAccessException) {
				reconnect(!(Causes.root(ex) instanceof SocketTimeoutException));
			}
			throw ex;
		}
	}

	/**
	 * All connections lead to the same server, which may no longer be the primary.
	 * @param refused false after a timeout. The server may then only be busy, and too
	 * slow to open a new connection before the session ends, so the pool keeps its others
	 */
	private void reconnect(boolean refused) {
		if (this.pool != null && refused) {
			this.pool.replaceAll();
		}
		PostgreSqlListener listener = this.notifications;
		if (listener != null) {
			listener.reconnect();
		}
	}

	private Connection borrow() throws SQLException {
		try {
			return this.settings.dataSource().getConnection();
		}
		catch (RuntimeException ex) {
			throw !StoreExceptionTranslator.causes(ex).isEmpty() ? StoreExceptionTranslator.translate(ex)
					: new StoreAccessException("the DataSource gives no connection to a background thread: "
							+ StoreExceptionTranslator.quote(ex)
							+ ". Set 'sm.coordination.jdbc.data-source' to the name of a"
							+ " DataSource bean for one database, or give a routing DataSource a default target", ex);
		}
	}

	/** Opens a connection for the pool, which keeps the settings of its session. */
	private Connection login() throws SQLException {
		Connection connection = this.physical.getConnection();
		if (prepare(connection, true).tables().dialect() == Dialect.POSTGRESQL) {
			startListener();
		}
		return connection;
	}

	private StoreConnection wrap(Connection connection) throws SQLException {
		return new StoreConnection(connection, this.settings.tablePrefix(), this.settings.requestTimeout());
	}

	private StoreConnection prepare(Connection opened, boolean checkTables) throws SQLException {
		StoreConnection connection = wrap(opened);
		try {
			connection.configureSession();
			if (checkTables) {
				checkTables(opened, connection);
			}
			if (this.pool != null && !connection.limitSession()) {
				this.sessionsLimited = false;
			}
			return connection;
		}
		catch (SQLException | RuntimeException ex) {
			connection.close();
			throw ex;
		}
	}

	private void checkTables(Connection opened, StoreConnection connection) throws SQLException {
		// read now: another thread may create the tables right after this one missed them
		boolean foundBefore = this.tablesFound;
		try {
			// first, because the server ends these statements if the tables are locked
			checkRights(connection);
		}
		catch (DataAccessException ex) {
			// A later connection that misses the tables has probably selected another
			// schema. Tables there would be a second store.
			if (foundBefore
					|| StoreExceptionTranslator.causes(ex).stream().noneMatch(SqlErrors::isMissingOrForbidden)) {
				throw ex;
			}
		}
		if (!foundBefore) {
			new Schema(this.settings.tablePrefix(), this.settings.initializeSchema()).prepare(opened,
					Schema.Script.COORDINATION);
			checkRights(connection);
		}
		this.tablesFound = true;
	}

	/** Otherwise a missing right may show only when an instance has crashed. */
	private static void checkRights(StoreConnection connection) {
		RIGHTS_PROBES.forEach((statement) -> connection.queueTimeouts().update(statement));
		if (connection.tables().dialect() == Dialect.H2) {
			connection.tables().query("select id from sm_start", (row, number) -> number);
		}
	}

	private synchronized void startListener() {
		if (this.notifications == null && !this.closed) {
			PostgreSqlListener listener = new PostgreSqlListener(this.physical, () -> this.changed.run());
			this.notifications = listener;
			Threads.create("sm-store-listener", listener).start();
		}
	}

	@Override
	public void close() {
		synchronized (this) {
			this.closed = true;
			PostgreSqlListener listener = this.notifications;
			if (listener != null) {
				listener.close();
			}
		}
		if (this.pool != null) {
			this.pool.close();
		}
	}

	/** One attempt of a request, which includes getting its connection. */
	private interface Attempt<T> {

		T run() throws SQLException;

	}

	/** Work on one connection. */
	private interface Request<T> {

		T run(StoreConnection connection) throws SQLException;

	}

}
