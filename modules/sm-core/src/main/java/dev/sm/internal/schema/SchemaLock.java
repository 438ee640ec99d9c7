package dev.sm.internal.schema;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.sql.SQLTransientException;
import java.sql.Statement;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

import dev.sm.internal.jdbc.Dialect;

/**
 * Lock in the database that lets one instance at a time run sm's scripts.
 * <p>
 * While it is held, a statement waits at most two seconds for a table, as H2 does by
 * default. An {@code alter table} that waits for a long transaction makes all later
 * statements on its table wait too, and so would stop the instances that are running.
 */
interface SchemaLock extends AutoCloseable {

	/**
	 * The lock and the limits end with the transaction, so PgBouncer cannot pass them on
	 * to another client. The lock's number is "smschema" in ASCII.
	 */
	String BEGIN_ON_POSTGRESQL = """
			begin isolation level read committed;
			set local idle_in_transaction_session_timeout = '30s';
			set local lock_timeout = '60s';
			select pg_advisory_xact_lock(8317430957613608289);
			set local lock_timeout = '2s'""";

	String LOCK_ON_MYSQL = "select get_lock('sm schema', 60), @@lock_wait_timeout";

	String UNLOCK_ON_MYSQL = "set @sm_released = release_lock('sm schema'), lock_wait_timeout = %s";

	String CREATE_ON_H2 = """
			create global temporary table if not exists %s (id int primary key, expires_at timestamp with time zone)""";

	String EXPIRE_ON_H2 = "delete from %s where expires_at < current_timestamp";

	String LOCK_ON_H2 = "insert into %s values (1, current_timestamp + interval '1' minute)";

	String UNLOCK_ON_H2 = "delete from %s";

	/** Takes the lock, on a connection that is in auto-commit mode. */
	static SchemaLock take(Statement statement, Schema schema) throws SQLException {
		return switch (Dialect.of(statement.getConnection())) {
			case POSTGRESQL -> onPostgreSql(statement);
			case MYSQL -> onMySql(statement);
			case H2 -> onH2(statement, schema.named("sm_schema_lock"));
			case OTHER -> () -> {
			};
		};
	}

	private static SchemaLock onPostgreSql(Statement statement) throws SQLException {
		try {
			statement.execute(BEGIN_ON_POSTGRESQL);
		}
		catch (SQLException ex) {
			if (!statement.getConnection().isClosed()) {
				statement.execute("rollback");
			}
			throw ex;
		}
		// if a statement has failed, PostgreSQL turns this commit into a rollback
		return () -> statement.execute("commit");
	}

	private static SchemaLock onMySql(Statement statement) throws SQLException {
		try (ResultSet row = statement.executeQuery(LOCK_ON_MYSQL)) {
			if (!row.next() || row.getInt(1) != 1) {
				throw new SQLTransientException("another instance is still running sm's scripts");
			}
			long previousTimeoutSeconds = row.getLong(2);
			statement.execute("set lock_wait_timeout = 2");
			return () -> statement.execute(UNLOCK_ON_MYSQL.formatted(previousTimeoutSeconds));
		}
	}

	/**
	 * H2 has no named locks, and releases those of rows with each change of a table. So
	 * the lock is a row that exists, and it expires in case its holder has crashed.
	 */
	private static SchemaLock onH2(Statement statement, String table) throws SQLException {
		statement.execute(CREATE_ON_H2.formatted(table));
		while (true) {
			try {
				statement.execute(EXPIRE_ON_H2.formatted(table));
				statement.execute(LOCK_ON_H2.formatted(table));
				return () -> statement.execute(UNLOCK_ON_H2.formatted(table));
			}
			catch (SQLIntegrityConstraintViolationException ex) {
				LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
			}
		}
	}

	@Override
	void close() throws SQLException;

}
