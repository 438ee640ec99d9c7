package dev.sm.internal.storage.jdbc;

import java.io.InterruptedIOException;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientConnectionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.jdbc.Secrets;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeException;
import dev.sm.storage.NodeFullException;
import dev.sm.storage.NodeUnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Translates database and driver errors into the exceptions of nodes. Messages have their
 * secrets masked, and an exception that contains one is not used as the cause. The same
 * holds for an error that may quote a row, and so a key.
 */
final class JdbcErrors {

	private static final Pattern STATES_WITH_ROWS = Pattern.compile("2[23]...|40001|90131|HYT00");

	private final String node;

	private final String url;

	JdbcErrors(NodeConfig config) {
		this.node = config.id();
		this.url = config.url();
	}

	/** Whether a failed transaction can be retried. */
	static boolean isConflict(Throwable error) {
		return error instanceof SQLException sql && !isConnectionFailure(sql) && SqlErrors.isConflict(sql);
	}

	/** Whether the connection, and so the server, may be lost. */
	static boolean isConnectionFailure(Throwable error) {
		return causes(error).anyMatch((cause) -> {
			if (cause instanceof SQLTransientConnectionException || cause instanceof SQLRecoverableException) {
				return true;
			}
			return cause instanceof SQLException sql && !SqlErrors.isPacketTooLarge(sql)
					&& SqlErrors.isConnectionLost(sql);
		});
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
		if (cause instanceof SQLException sql && SqlErrors.isMissingTable(sql)) {
			return missingTable(sql);
		}
		return new NodeCommandException("node '" + this.node + "' returned: " + message, safeCause(cause));
	}

	NodeUnavailableException notConnected(Throwable error) {
		Throwable root = Causes.root(error);
		if (root instanceof SQLException sql && SqlErrors.isMissingTable(sql)) {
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
				return SqlErrors.isTimeout(sql);
			}
			return cause instanceof TimeoutException || cause instanceof InterruptedIOException;
		});
	}

	private static boolean isFull(Throwable error) {
		return causes(error).anyMatch((cause) -> cause instanceof SQLException sql && SqlErrors.isDiskFull(sql));
	}

	private static boolean isUnavailable(Throwable error) {
		return causes(error).anyMatch((cause) -> cause instanceof SQLException sql && SqlErrors.isUnavailable(sql));
	}

	private static Stream<Throwable> causes(Throwable error) {
		return Causes.of(error).stream();
	}

	/**
	 * Whether an error may quote a row or a parameter. Databases do so for invalid data
	 * (class 22 of SQL states) and violated constraints (class 23), and H2 also for
	 * conflicts and lock timeouts.
	 */
	private static boolean mayQuoteRow(Throwable error) {
		return error instanceof SQLException sql
				&& STATES_WITH_ROWS.matcher(String.valueOf(sql.getSQLState())).matches();
	}

	private String message(Throwable error) {
		if (error instanceof SQLException sql && mayQuoteRow(sql)) {
			return "an error with SQL state " + sql.getSQLState() + " and code " + sql.getErrorCode()
					+ ", whose text may quote a key";
		}
		String message = (error.getMessage() != null) ? error.getMessage() : error.getClass().getSimpleName();
		return mask(message.lines().findFirst().orElse(""));
	}

	private @Nullable Throwable safeCause(Throwable error) {
		return causes(error).allMatch(this::isSafe) ? error : null;
	}

	/** The further lines of a database's error have details, such as parameters. */
	private boolean isSafe(Throwable error) {
		String text = error.toString();
		boolean hasDetails = error instanceof SQLException && !isConnectionFailure(error) && text.lines().count() > 1;
		return !mayQuoteRow(error) && !hasDetails && mask(text).equals(text);
	}

	/**
	 * Hides passwords, and all parameters of the node's URL, because any of them may be a
	 * secret.
	 */
	private String mask(String text) {
		return Secrets.mask(text.replace(this.url, this.url.replaceFirst("([?;]).*", "$1***")));
	}

}
