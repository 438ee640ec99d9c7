package dev.sm.internal.storage.jdbc;

import java.io.InterruptedIOException;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientConnectionException;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.jdbc.Secrets;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeException;
import dev.sm.storage.NodeFullException;
import dev.sm.storage.NodeUnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Translates database and driver errors into the exceptions of nodes. Messages have their
 * secrets masked, and an exception that contains one is not used as the cause.
 */
final class JdbcErrors {

	/** The error codes of deadlocks, duplicate keys and concurrent updates. */
	private static final Set<Integer> CONFLICT_CODES = Set.of(1213, 1020, 1062, 90131, 23505, 40001);

	/** Timeouts of locks and statements. */
	private static final Set<Integer> TIMEOUT_CODES = Set.of(1205, 1969, 3024, 50200, 57014);

	/** PostgreSQL's timeouts of statements, locks and idle transactions. */
	private static final Set<String> TIMEOUT_STATES = Set.of("57014", "55P03", "25P03");

	/** Servers that are read-only, have no free connections, or are shutting down. */
	private static final Set<Integer> UNAVAILABLE_CODES = Set.of(1040, 1053, 1290, 1836, 90067, 90098, 90121);

	private static final Set<Integer> READ_ONLY_CODES = Set.of(1290, 1836);

	/** Full disks and tables. */
	private static final Set<Integer> FULL_CODES = Set.of(1021, 1114);

	/** Packets that are too large, which some drivers report as lost connections. */
	private static final int PACKET_TOO_LARGE = 1153;

	private static final Set<String> MISSING_TABLE = Set.of("42S02", "42P01", "42S04");

	private final String node;

	private final String url;

	JdbcErrors(NodeConfig config) {
		this.node = config.id();
		this.url = config.url();
	}

	/** Whether a failed transaction can be retried. */
	static boolean isConflict(Throwable error) {
		return error instanceof SQLException sql && !isConnectionFailure(sql)
				&& (CONFLICT_CODES.contains(sql.getErrorCode()) || state(sql).startsWith("40")
						|| state(sql).equals("23505"));
	}

	/** Whether the connection, and so the server, may be lost. */
	static boolean isConnectionFailure(Throwable error) {
		return causes(error).anyMatch((cause) -> {
			if (cause instanceof SQLTransientConnectionException || cause instanceof SQLRecoverableException) {
				return true;
			}
			return cause instanceof SQLException sql && sql.getErrorCode() != PACKET_TOO_LARGE
					&& isConnectionState(state(sql));
		});
	}

	/** Whether the server refuses writes, as the old primary does after a switchover. */
	static boolean isReadOnly(SQLException error) {
		return state(error).equals("25006") || READ_ONLY_CODES.contains(error.getErrorCode());
	}

	private static boolean isConnectionState(String state) {
		return state.startsWith("08") || state.startsWith("57P") || state.equals("90067");
	}

	NodeException translate(Throwable error) {
		Throwable cause = Futures.unwrap(error);
		if (cause instanceof NodeException known) {
			return known;
		}
		if (isTimeout(cause)) {
			TimeoutException timeout = new TimeoutException("no response in time");
			timeout.initCause(safeCause(cause));
			return new NodeUnavailableException("node '" + this.node + "' did not respond in time", timeout);
		}
		String message = message(cause);
		if (isFull(cause)) {
			return new NodeFullException("node '" + this.node + "' returned: " + message, safeCause(cause));
		}
		if (isConnectionFailure(cause) || isUnavailable(cause)) {
			return new NodeUnavailableException("node '" + this.node + "' did not respond: " + message,
					safeCause(cause));
		}
		if (isConflict(cause)) {
			return new NodeUnavailableException(
					"node '" + this.node + "' could not execute a command because of conflicts: " + message,
					safeCause(cause));
		}
		if (cause instanceof SQLException sql && MISSING_TABLE.contains(state(sql))) {
			return missingTable(sql);
		}
		return new NodeCommandException("node '" + this.node + "' returned: " + message, safeCause(cause));
	}

	NodeUnavailableException notConnected(Throwable error) {
		Throwable root = Causes.root(error);
		if (root instanceof SQLException sql && MISSING_TABLE.contains(state(sql))) {
			return new NodeUnavailableException(String.valueOf(missingTable(sql).getMessage()), safeCause(error));
		}
		return new NodeUnavailableException("node '" + this.node + "' is not reachable: " + message(root),
				safeCause(error));
	}

	private NodeCommandException missingTable(SQLException error) {
		return new NodeCommandException("node '" + this.node + "' lacks sm's tables (" + message(error)
				+ "): create them with the script dev/sm/storage/jdbc/*/V1__sm.sql in the jar, or set"
				+ " 'sm.cache.jdbc.initialize-schema' to always", safeCause(error));
	}

	private static boolean isTimeout(Throwable error) {
		return causes(error).anyMatch((cause) -> {
			if (cause instanceof SQLException sql) {
				return sql instanceof SQLTimeoutException || TIMEOUT_CODES.contains(sql.getErrorCode())
						|| TIMEOUT_STATES.contains(state(sql));
			}
			return cause instanceof TimeoutException || cause instanceof InterruptedIOException;
		});
	}

	private static boolean isFull(Throwable error) {
		return causes(error).anyMatch((cause) -> cause instanceof SQLException sql
				&& (FULL_CODES.contains(sql.getErrorCode()) || state(sql).equals("53100")));
	}

	private static boolean isUnavailable(Throwable error) {
		return causes(error)
			.anyMatch((cause) -> cause instanceof SQLException sql && (UNAVAILABLE_CODES.contains(sql.getErrorCode())
					|| state(sql).equals("25006") || state(sql).startsWith("53")));
	}

	private static Stream<Throwable> causes(Throwable error) {
		return Causes.of(error).stream();
	}

	private static String state(SQLException error) {
		return (error.getSQLState() != null) ? error.getSQLState() : "";
	}

	private String message(Throwable error) {
		String message = (error.getMessage() != null) ? error.getMessage() : error.getClass().getSimpleName();
		return mask(message.lines().findFirst().orElse(""));
	}

	private @Nullable Throwable safeCause(Throwable error) {
		return causes(error).map(String::valueOf).allMatch((text) -> mask(text).equals(text)) ? error : null;
	}

	/**
	 * Hides passwords, and all parameters of the node's URL, because any of them may be a
	 * secret.
	 */
	private String mask(String text) {
		return Secrets.mask(text.replace(this.url, this.url.replaceFirst("([?;]).*", "$1***")));
	}

}
