package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Function;
import java.util.stream.Stream;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.coordination.polling.PollingBackend.Deadline;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.schema.SchemaException;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.dao.DataAccessException;

/**
 * Executor of database requests, which retries until the deadline if a request certainly
 * had no effect. This happens after a deadlock, a lost connection, or a restart of the
 * database.
 */
final class JdbcRequests implements AutoCloseable {

	private final JdbcCoordinationStore.Settings settings;

	private final PhysicalConnections physical;

	private final ConnectionPool pool;

	private volatile Runnable changed = () -> {
	};

	private volatile @Nullable PostgreSqlListener notifications;

	/** The place of the last connection that worked. */
	private volatile @Nullable Place place;

	private boolean closed;

	JdbcRequests(JdbcCoordinationStore.Settings settings) {
		this.settings = settings;
		this.physical = new PhysicalConnections(settings.dataSource(), settings.requestTimeout());
		this.pool = new ConnectionPool(this::connect, settings.requestTimeout());
	}

	/** Registers a callback for changes, if the database supports notifications. */
	void listen(Runnable changed) {
		this.changed = changed;
	}

	/** Executes one statement that may be executed twice. */
	<T> T statement(Deadline deadline, Function<Tables, T> statement) {
		return repeat(deadline, false, new boolean[1], (connection) -> statement.apply(connection.tables()));
	}

	/** Executes such a statement before all others that wait for a connection. */
	<T> T renewal(Deadline deadline, Function<Tables, T> statement) {
		return repeat(deadline, true, new boolean[1], (connection) -> statement.apply(connection.tables()));
	}

	/** Executes statements together or not at all. */
	<T> T transaction(Deadline deadline, Function<Tables, T> statements) {
		boolean[] sent = new boolean[1];
		return repeat(deadline, false, sent, (connection) -> connection.transaction((tables) -> {
			T result = statements.apply(tables);
			if (deadline.left().isNegative()) {
				throw new CoordinationException("the transaction timed out and was rolled back");
			}
			sent[0] = true;
			return result;
		}));
	}

	private <T> T repeat(Deadline deadline, boolean renewal, boolean[] sent, Request<T> request) {
		while (true) {
			StoreConnection connection = this.pool.take(deadline, renewal);
			Duration before = deadline.left();
			Exception failure = null;
			try {
				return request.run(connection);
			}
			catch (SQLException | DataAccessException ex) {
				failure = ex;
			}
			finally {
				release(connection, failure);
			}
			CoordinationException reason = Failures.translate(failure);
			// a try that has too little time ends in a timeout, which hides the reason
			Duration needed = before.minus(deadline.left()).plus(this.settings.requestTimeout().dividedBy(4));
			if (sent[0] || reason instanceof StoreAccessException || deadline.left().compareTo(needed) < 0
					|| !deadline.pause()) {
				throw reason;
			}
		}
	}

	private void release(StoreConnection connection, @Nullable Exception failure) {
		if (failure == null || Failures.isConflict(failure)) {
			this.pool.release(connection);
			return;
		}
		this.pool.failed(connection, Failures.isConnectionLost(failure) || connection.isClosed());
		PostgreSqlListener listener = this.notifications;
		if (listener != null) {
			listener.reconnect();
		}
	}

	/** Opens a connection beside the application's pool, or else borrows one from it. */
	private StoreConnection connect() throws SQLException {
		PhysicalConnections.Pool application;
		try {
			application = this.physical.pool();
		}
		catch (RuntimeException ex) {
			throw unusable(ex);
		}
		if (application == null) {
			return borrow();
		}
		try {
			return listening(prepare(this.physical.open(application), false));
		}
		catch (SQLException | DataAccessException | SchemaException ex) {
			// a wrapper around the pool may supply the login or the role
			if ((Failures.translate(ex) instanceof StoreAccessException || Failures.isCrowded(ex))
					&& application.canLend()) {
				return borrow();
			}
			throw ex;
		}
	}

	private StoreConnection borrow() throws SQLException {
		BeanWrapper pool = new BeanWrapperImpl(this.physical.target());
		// the names in c3p0 and UCP, Vibur, and Druid
		if (Stream.of("maxPoolSize", "poolMaxSize", "maxActive")
			.anyMatch((size) -> pool.isReadableProperty(size)
					&& Integer.valueOf(1).equals(pool.getPropertyValue(size)))) {
			throw new StoreAccessException("sm keeps one connection of a " + pool.getWrappedClass().getSimpleName()
					+ ", and this one has no other. Enlarge it, or name another DataSource in"
					+ " 'sm.coordination.jdbc.data-source'", null);
		}
		try {
			return prepare(this.settings.dataSource().getConnection(), true);
		}
		catch (RuntimeException ex) {
			throw (ex instanceof CoordinationException || ex instanceof SchemaException
					|| !Failures.causes(ex).isEmpty()) ? ex : unusable(ex);
		}
	}

	private static StoreAccessException unusable(RuntimeException ex) {
		return new StoreAccessException("the DataSource gives no connection to a background thread: "
				+ Failures.quote(ex) + ". Set 'sm.coordination.jdbc.data-source' to the name of a DataSource bean"
				+ " for one database, or give a routing DataSource a default target", ex);
	}

	private StoreConnection prepare(Connection opened, boolean borrowed) throws SQLException {
		StoreConnection connection = new StoreConnection(opened, borrowed, this.settings.tablePrefix(),
				this.settings.requestTimeout());
		try {
			Place place = Place.of(opened);
			Place last = this.place;
			// Its last user may have left a tenant's schema selected, or the search path
			// has changed. Tables there would be a second store.
			boolean qualified = !borrowed && this.settings.tablePrefix().contains(".");
			if (!qualified && last != null && last.url().equals(place.url()) && !last.equals(place)) {
				throw new CoordinationException(
						"the tables of coordination are in " + last + ", but a connection of the application leads to "
								+ place + ". Restore the search path, or name a DataSource with a fixed schema in"
								+ " 'sm.coordination.jdbc.data-source'");
			}
			prepareTables(connection.forStatements(), connection.tables());
			this.place = place;
			return connection;
		}
		catch (SQLException | RuntimeException ex) {
			connection.close();
			throw ex;
		}
	}

	private void prepareTables(Connection connection, Tables tables) throws SQLException {
		try {
			// first, because the server ends these statements if the tables are locked
			checkRights(tables);
		}
		catch (DataAccessException ex) {
			if (Failures.causes(ex).stream().noneMatch(Schema::isUnusable)) {
				throw ex;
			}
			new Schema(this.settings.tablePrefix(), this.settings.initializeSchema()).prepare(connection,
					Schema.Script.COORDINATION);
			checkRights(tables);
		}
	}

	/** Otherwise a missing right may show only when an instance has crashed. */
	private static void checkRights(Tables tables) {
		Stream
			.of("update SM_STORE set revision = 0", "update SM_KEY set revision = 0", "delete from SM_KEY",
					"update SM_SESSION set renewals = 0", "delete from SM_SESSION")
			.forEach((statement) -> tables.update(statement + " where 1 = 0"));
		if (tables.database() == Database.H2) {
			tables.query("select id from SM_START", (row, number) -> number);
		}
	}

	private synchronized StoreConnection listening(StoreConnection connection) {
		if (connection.tables().database() == Database.POSTGRESQL && this.notifications == null && !this.closed) {
			PostgreSqlListener listener = new PostgreSqlListener(this.physical, () -> this.changed.run());
			this.notifications = listener;
			ConnectionPool.start(listener);
		}
		return connection;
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
		this.pool.close();
	}

	/** Work on one connection. */
	private interface Request<T> {

		T run(StoreConnection connection) throws SQLException;

	}

}
