package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;

import dev.sm.internal.jdbc.Dialect;
import org.jspecify.annotations.Nullable;

/**
 * The statements with which a {@link StoreConnection} sets its timeouts and its isolation
 * level in one database product. Each product has a subclass, which overrides the methods
 * for the statements that it needs. Immutable.
 */
abstract class SessionSql {

	/**
	 * Returns the statements for a connection's database.
	 * @param statementTimeout after which the server ends a statement
	 * @param idleTimeout after which the server ends the transaction of a silent client
	 */
	static SessionSql of(Connection connection, Duration statementTimeout, Duration idleTimeout) throws SQLException {
		return switch (Dialect.of(connection)) {
			case POSTGRESQL -> new ForPostgreSql(statementTimeout, idleTimeout);
			case MYSQL -> Dialect.isMariaDb(connection) ? new ForMariaDb(statementTimeout, idleTimeout)
					: new ForMySql(statementTimeout, idleTimeout);
			case H2, OTHER -> new ForH2();
		};
	}

	/** Returns the JDBC isolation level, unless each transaction sets its own. */
	OptionalInt sessionIsolation() {
		return OptionalInt.empty();
	}

	/** Returns the variables that are set for as long as the store uses the session. */
	@Nullable Variables sessionVariables() {
		return null;
	}

	/** Returns the variables that are set only while a transaction is open. */
	@Nullable Variables transactionVariables() {
		return null;
	}

	/** Returns the statements that set the timeout of a session that is never shared. */
	List<String> setSessionTimeout() {
		return List.of();
	}

	/** Returns the statements that set the timeouts of one statement or transaction. */
	List<String> setLocalTimeouts() {
		return List.of();
	}

	/** Returns the first statements of each transaction. */
	List<String> begin() {
		return List.of();
	}

	/** Returns the last statements of each successful transaction. */
	List<String> commit() {
		return List.of();
	}

	/**
	 * Session variables of MySQL or MariaDB.
	 *
	 * @param values the value of each variable, as an SQL literal
	 */
	record Variables(Map<String, Object> values) {

		/** Returns a statement that saves the current values, and sets the new ones. */
		String set() {
			return this.values.keySet()
				.stream()
				.map((name) -> "@sm_" + name + " = @@session." + name + ", @@session." + name + " = "
						+ this.values.get(name))
				.collect(Collectors.joining(", ", "set ", ""));
		}

		/** Returns a statement that restores the values that {@link #set} has saved. */
		String reset() {
			return this.values.keySet()
				.stream()
				.map((name) -> "@@session." + name + " = @sm_" + name)
				.collect(Collectors.joining(", ", "set ", ""));
		}

	}

	/**
	 * Sets everything for one transaction, and not for the session, because PgBouncer
	 * gives the session to other clients afterwards.
	 */
	private static final class ForPostgreSql extends SessionSql {

		private static final String SET_TIMEOUTS = """
				select set_config('statement_timeout', '%s', true), set_config('idle_in_transaction_session_timeout', '%s', true)""";

		private final Duration statementTimeout;

		private final Duration idleTimeout;

		ForPostgreSql(Duration statementTimeout, Duration idleTimeout) {
			this.statementTimeout = statementTimeout;
			this.idleTimeout = idleTimeout;
		}

		@Override
		List<String> setSessionTimeout() {
			return List.of("set statement_timeout = " + this.statementTimeout.toMillis());
		}

		@Override
		List<String> setLocalTimeouts() {
			return List.of(SET_TIMEOUTS.formatted(this.statementTimeout.toMillis(), this.idleTimeout.toMillis()));
		}

		@Override
		List<String> begin() {
			return List.of("set transaction isolation level read committed");
		}

		/**
		 * The commit is sent in one round trip with the queued writes. The driver's own
		 * commit then finds nothing left to do.
		 */
		@Override
		List<String> commit() {
			return List.of("commit");
		}

	}

	/** The settings that MySQL and MariaDB have in common. */
	private abstract static class ForInnoDb extends SessionSql {

		final Duration statementTimeout;

		final Duration idleTimeout;

		ForInnoDb(Duration statementTimeout, Duration idleTimeout) {
			this.statementTimeout = statementTimeout;
			this.idleTimeout = idleTimeout;
		}

		/** Returns the session variables that only this product has. */
		abstract Map<String, Object> timeoutVariables();

		/** InnoDB cannot write at READ COMMITTED if the binlog format is STATEMENT. */
		@Override
		OptionalInt sessionIsolation() {
			return OptionalInt.of(Connection.TRANSACTION_REPEATABLE_READ);
		}

		@Override
		Variables sessionVariables() {
			long seconds = Math.max(1, this.statementTimeout.toSeconds());
			Map<String, Object> variables = new TreeMap<>(
					Map.of("innodb_lock_wait_timeout", seconds, "lock_wait_timeout", seconds, "sql_mode",
							"'STRICT_ALL_TABLES'", "sql_safe_updates", 0, "sql_select_limit", Integer.MAX_VALUE));
			variables.putAll(timeoutVariables());
			return new Variables(variables);
		}

	}

	private static final class ForMySql extends ForInnoDb {

		ForMySql(Duration statementTimeout, Duration idleTimeout) {
			super(statementTimeout, idleTimeout);
		}

		@Override
		Map<String, Object> timeoutVariables() {
			return Map.of("max_execution_time", this.statementTimeout.toMillis());
		}

		/**
		 * MySQL's only idle timeout also applies outside transactions. If it were set for
		 * the session, it would close the connections that wait in the pool.
		 */
		@Override
		Variables transactionVariables() {
			return new Variables(Map.of("wait_timeout", this.idleTimeout.toSeconds()));
		}

	}

	private static final class ForMariaDb extends ForInnoDb {

		ForMariaDb(Duration statementTimeout, Duration idleTimeout) {
			super(statementTimeout, idleTimeout);
		}

		@Override
		Map<String, Object> timeoutVariables() {
			return Map.of("max_statement_time", this.statementTimeout.toMillis() / 1000.0, "idle_transaction_timeout",
					this.idleTimeout.toSeconds());
		}

	}

	private static final class ForH2 extends SessionSql {

		@Override
		OptionalInt sessionIsolation() {
			return OptionalInt.of(Connection.TRANSACTION_READ_COMMITTED);
		}

	}

}
