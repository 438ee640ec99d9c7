package dev.sm.internal.jdbc;

import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientException;
import java.util.Arrays;

/**
 * Tells what an error of PostgreSQL, MySQL, MariaDB or H2 means. No other class reads SQL
 * states or vendor codes. Each method examines only the given exception, not its causes.
 * <p>
 * The constants have their vendor's names, which are documented in PostgreSQL's appendix
 * "Error Codes", the error references of MySQL and MariaDB, and H2's class
 * {@code ErrorCode}.
 */
public final class SqlErrors {

	// Classes of SQL states, which are their first characters, by PostgreSQL's names

	private static final String CONNECTION_EXCEPTION = "08";

	private static final String CARDINALITY_VIOLATION = "21";

	private static final String DATA_EXCEPTION = "22";

	private static final String INTEGRITY_CONSTRAINT_VIOLATION = "23";

	private static final String INVALID_AUTHORIZATION_SPECIFICATION = "28";

	private static final String TRANSACTION_ROLLBACK = "40";

	private static final String SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION = "42";

	/** What a trigger of MySQL or MariaDB usually signals. */
	private static final String UNHANDLED_USER_EXCEPTION = "45";

	private static final String INSUFFICIENT_RESOURCES = "53";

	private static final String OPERATOR_INTERVENTION = "57";

	/** The operator interventions that end the session, such as admin_shutdown. */
	private static final String OPERATOR_INTERVENTION_ENDING_SESSION = "57P";

	private static final String PLPGSQL_ERROR = "P0";

	// SQL states, by PostgreSQL's names. The other databases use some of them too.

	private static final String DIVISION_BY_ZERO = "22012";

	private static final String UNIQUE_VIOLATION = "23505";

	private static final String READ_ONLY_SQL_TRANSACTION = "25006";

	private static final String IN_FAILED_SQL_TRANSACTION = "25P02";

	private static final String IDLE_IN_TRANSACTION_SESSION_TIMEOUT = "25P03";

	private static final String INVALID_CATALOG_NAME = "3D000";

	private static final String INVALID_SCHEMA_NAME = "3F000";

	private static final String SERIALIZATION_FAILURE = "40001";

	private static final String DEADLOCK_DETECTED = "40P01";

	private static final String UNDEFINED_TABLE = "42P01";

	private static final String DISK_FULL = "53100";

	private static final String TOO_MANY_CONNECTIONS = "53300";

	private static final String LOCK_NOT_AVAILABLE = "55P03";

	private static final String QUERY_CANCELED = "57014";

	// Error codes of MySQL and MariaDB, whose SQL states are often too general

	private static final int ER_CHECKREAD = 1020;

	private static final int ER_DISK_FULL = 1021;

	private static final int ER_CON_COUNT_ERROR = 1040;

	private static final int ER_SERVER_SHUTDOWN = 1053;

	private static final int ER_DUP_ENTRY = 1062;

	private static final int ER_NO_SUCH_THREAD = 1094;

	private static final int ER_RECORD_FILE_FULL = 1114;

	private static final int ER_HOST_NOT_PRIVILEGED = 1130;

	private static final int ER_NET_PACKET_TOO_LARGE = 1153;

	private static final int ER_TOO_MANY_USER_CONNECTIONS = 1203;

	private static final int ER_LOCK_WAIT_TIMEOUT = 1205;

	private static final int ER_LOCK_DEADLOCK = 1213;

	private static final int ER_USER_LIMIT_REACHED = 1226;

	private static final int ER_OPTION_PREVENTS_STATEMENT = 1290;

	private static final int ER_SIGNAL_EXCEPTION = 1644;

	private static final int ER_BINLOG_STMT_MODE_AND_ROW_ENGINE = 1665;

	private static final int ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION = 1792;

	private static final int ER_MUST_CHANGE_PASSWORD = 1820;

	private static final int ER_READ_ONLY_MODE = 1836;

	private static final int ER_MUST_CHANGE_PASSWORD_LOGIN = 1862;

	private static final int MARIADB_ER_STATEMENT_TIMEOUT = 1969;

	private static final int MYSQL_ER_QUERY_TIMEOUT = 3024;

	private static final int MYSQL_ER_ACCOUNT_HAS_BEEN_LOCKED = 3118;

	private static final int MYSQL_ER_CHECK_CONSTRAINT_VIOLATED = 3819;

	private static final int MARIADB_ER_ACCOUNT_HAS_BEEN_LOCKED = 4151;

	// SQL states of H2, most of which equal its error codes

	/** MySQL and MariaDB have the same state for ER_NO_SUCH_TABLE. */
	private static final String H2_TABLE_OR_VIEW_NOT_FOUND = "42S02";

	private static final String H2_TABLE_OR_VIEW_NOT_FOUND_DATABASE_EMPTY = "42S04";

	private static final String H2_CONNECTION_BROKEN = "90067";

	private static final String H2_SCHEMA_NOT_FOUND = "90079";

	private static final String H2_STRING_FORMAT_ERROR = "90095";

	private static final String H2_NOT_ENOUGH_RIGHTS = "90096";

	private static final String H2_DATABASE_IS_READ_ONLY = "90097";

	private static final String H2_DATABASE_IS_CLOSED = "90098";

	private static final String H2_DATABASE_CALLED_AT_SHUTDOWN = "90121";

	private static final String H2_CONCURRENT_UPDATE = "90131";

	/** An error code, because the SQL state of this error is a general one. */
	private static final int H2_LOCK_TIMEOUT = 50200;

	private SqlErrors() {
	}

	/** Whether the connection is broken, or the server has ended its session. */
	public static boolean isConnectionLost(SQLException error) {
		return hasState(error, CONNECTION_EXCEPTION, OPERATOR_INTERVENTION_ENDING_SESSION, H2_CONNECTION_BROKEN);
	}

	/** Whether H2 has closed the database, or is closing it because the JVM exits. */
	public static boolean isDatabaseClosed(SQLException error) {
		return hasState(error, H2_DATABASE_IS_CLOSED, H2_DATABASE_CALLED_AT_SHUTDOWN);
	}

	/**
	 * Whether a statement exceeds {@code max_allowed_packet}. Some drivers report this
	 * with the SQL state of a {@linkplain #isConnectionLost lost connection}.
	 */
	public static boolean isPacketTooLarge(SQLException error) {
		return hasCode(error, ER_NET_PACKET_TOO_LARGE);
	}

	/**
	 * Whether the server cannot do the work at present, because it is read-only, lacks a
	 * resource such as connections, or is shutting down.
	 */
	public static boolean isUnavailable(SQLException error) {
		return isReadOnlyOnServer(error) || isDatabaseClosed(error)
				|| hasState(error, INSUFFICIENT_RESOURCES, H2_CONNECTION_BROKEN)
				|| hasCode(error, ER_CON_COUNT_ERROR, ER_SERVER_SHUTDOWN);
	}

	/** Whether the disk or a table has no space left. */
	public static boolean isDiskFull(SQLException error) {
		return hasState(error, DISK_FULL) || hasCode(error, ER_DISK_FULL, ER_RECORD_FILE_FULL);
	}

	/**
	 * Whether the server or the account has reached its limit of connections. MySQL
	 * reports some of these errors with the SQL state of a missing privilege.
	 */
	public static boolean isTooManyConnections(SQLException error) {
		return hasState(error, TOO_MANY_CONNECTIONS)
				|| hasCode(error, ER_CON_COUNT_ERROR, ER_TOO_MANY_USER_CONNECTIONS, ER_USER_LIMIT_REACHED);
	}

	/**
	 * Whether a write has failed because the server, its transaction or H2's file is
	 * read-only.
	 */
	public static boolean isReadOnly(SQLException error) {
		return isReadOnlyOnServer(error) || hasState(error, H2_DATABASE_IS_READ_ONLY);
	}

	/**
	 * Like {@link #isReadOnly}, but false for H2's file. After this error, a new
	 * connection may succeed, because it may lead to a new primary.
	 */
	public static boolean isReadOnlyOnServer(SQLException error) {
		return hasState(error, READ_ONLY_SQL_TRANSACTION)
				|| hasCode(error, ER_OPTION_PREVENTS_STATEMENT, ER_READ_ONLY_MODE);
	}

	/**
	 * Whether the error is known to concern a read-only transaction, and not the server.
	 * Only MySQL and MariaDB distinguish the two.
	 */
	public static boolean isReadOnlyTransaction(SQLException error) {
		return hasCode(error, ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION);
	}

	/** Whether the login was rejected, or a database, table or privilege is missing. */
	public static boolean isAccessDenied(SQLException error) {
		return isMissingOrForbidden(error) || hasState(error, INVALID_AUTHORIZATION_SPECIFICATION, INVALID_CATALOG_NAME,
				H2_STRING_FORMAT_ERROR, H2_NOT_ENOUGH_RIGHTS);
	}

	/**
	 * Whether MySQL or MariaDB rejects the client's host, or the account is locked or has
	 * an expired password.
	 */
	public static boolean isAccountUnusable(SQLException error) {
		return hasCode(error, ER_HOST_NOT_PRIVILEGED, ER_MUST_CHANGE_PASSWORD, ER_MUST_CHANGE_PASSWORD_LOGIN,
				MYSQL_ER_ACCOUNT_HAS_BEEN_LOCKED, MARIADB_ER_ACCOUNT_HAS_BEEN_LOCKED);
	}

	/** Whether MySQL or MariaDB cannot log a write with its {@code binlog_format}. */
	public static boolean isUnsupportedBinlogFormat(SQLException error) {
		return hasCode(error, ER_BINLOG_STMT_MODE_AND_ROW_ENGINE);
	}

	/** Whether a schema, table or column does not exist, or the user may not use it. */
	public static boolean isMissingOrForbidden(SQLException error) {
		return hasState(error, SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION, INVALID_SCHEMA_NAME, H2_SCHEMA_NOT_FOUND);
	}

	public static boolean isMissingTable(SQLException error) {
		return hasState(error, UNDEFINED_TABLE, H2_TABLE_OR_VIEW_NOT_FOUND, H2_TABLE_OR_VIEW_NOT_FOUND_DATABASE_EMPTY);
	}

	/** Whether a statement, a wait for a lock or an idle transaction has timed out. */
	public static boolean isTimeout(SQLException error) {
		return error instanceof SQLTimeoutException
				|| hasState(error, QUERY_CANCELED, LOCK_NOT_AVAILABLE, IDLE_IN_TRANSACTION_SESSION_TIMEOUT)
				|| hasCode(error, ER_LOCK_WAIT_TIMEOUT, MARIADB_ER_STATEMENT_TIMEOUT, MYSQL_ER_QUERY_TIMEOUT,
						H2_LOCK_TIMEOUT);
	}

	/**
	 * Whether a transaction has lost against a concurrent one, by a deadlock, a duplicate
	 * key or a concurrent update.
	 */
	public static boolean isConflict(SQLException error) {
		return hasState(error, TRANSACTION_ROLLBACK, UNIQUE_VIOLATION, H2_CONCURRENT_UPDATE)
				|| hasCode(error, ER_LOCK_DEADLOCK, ER_CHECKREAD, ER_DUP_ENTRY);
	}

	/**
	 * Whether an error may disappear by itself, such as a lost connection, a deadlock or
	 * a server that is shutting down. A lock wait timeout does not count, although
	 * MySQL's driver gives it the SQL state of a deadlock.
	 */
	public static boolean isTransient(SQLException error) {
		return (error instanceof SQLTransientException
				|| hasState(error, CONNECTION_EXCEPTION, TRANSACTION_ROLLBACK, OPERATOR_INTERVENTION))
				&& !hasCode(error, ER_LOCK_WAIT_TIMEOUT);
	}

	/** Whether a write violates a constraint, such as a primary key. */
	public static boolean isConstraintViolation(SQLException error) {
		return hasState(error, INTEGRITY_CONSTRAINT_VIOLATION);
	}

	/**
	 * Whether the database has rejected a row and rolled the statement back, so that
	 * nothing was written. This includes exceptions that a trigger has raised, and a row
	 * whose lock was not granted in time.
	 */
	public static boolean isRowRejected(SQLException error) {
		return hasState(error, DATA_EXCEPTION, INTEGRITY_CONSTRAINT_VIOLATION, SERIALIZATION_FAILURE, DEADLOCK_DETECTED,
				SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION, PLPGSQL_ERROR, CARDINALITY_VIOLATION, LOCK_NOT_AVAILABLE,
				UNHANDLED_USER_EXCEPTION)
				|| hasCode(error, ER_CHECKREAD, ER_LOCK_WAIT_TIMEOUT, ER_SIGNAL_EXCEPTION,
						MYSQL_ER_CHECK_CONSTRAINT_VIOLATED)
				|| PostgreSqlDriver.isRaisedByFunction(error);
	}

	/**
	 * Whether PostgreSQL has rejected a statement because an earlier one of the same
	 * transaction has failed.
	 */
	public static boolean isInFailedTransaction(SQLException error) {
		return hasState(error, IN_FAILED_SQL_TRANSACTION);
	}

	public static boolean isDivisionByZero(SQLException error) {
		return hasState(error, DIVISION_BY_ZERO);
	}

	/** Whether a {@code kill} on MySQL or MariaDB names a session that does not exist. */
	public static boolean isUnknownSession(SQLException error) {
		return hasCode(error, ER_NO_SUCH_THREAD);
	}

	private static boolean hasState(SQLException error, String... statesOrClasses) {
		String state = error.getSQLState();
		return state != null && Arrays.stream(statesOrClasses).anyMatch(state::startsWith);
	}

	private static boolean hasCode(SQLException error, int... codes) {
		return Arrays.stream(codes).anyMatch((code) -> code == error.getErrorCode());
	}

}
