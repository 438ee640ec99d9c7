package dev.sm.internal.coordination.jdbc;

import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.util.List;
import java.util.regex.Pattern;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.jdbc.Secrets;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.schema.SchemaException;

/**
 * Translator of the failures of drivers and pools. Each message quotes the database.
 */
final class StoreExceptionTranslator {

	/** PgBouncer and the drivers give these the state of a lost connection. */
	private static final Pattern REFUSED_TEXT = Pattern
		.compile("authentication failed|no such (user|database)|no password was provided"
				+ "|Public Key Retrieval is not allowed|RSA public key is not available"
				+ "|does not support SSL|not provided by server|ssl not enabled in the server|SSL required"
				+ "|No suitable driver|claims to not accept jdbcUrl");

	/** MariaDB's id of the connection, which would make each refusal look new. */
	private static final Pattern CONNECTION_ID = Pattern.compile("\\(conn=\\d+\\) ");

	private StoreExceptionTranslator() {
	}

	static CoordinationException translate(Throwable failure) {
		// the pool wraps the failure of a login
		for (Throwable cause : Causes.of(failure)) {
			if (cause instanceof CoordinationException known) {
				return known;
			}
			if (cause instanceof SchemaException) {
				return new StoreAccessException(String.valueOf(cause.getMessage()), cause);
			}
		}
		List<SQLException> causes = causes(failure);
		// from the innermost: a pool repeats the driver's state with words of its own
		for (int i = causes.size() - 1; i >= 0; i--) {
			SQLException cause = causes.get(i);
			if (SqlErrors.isReadOnly(cause)) {
				return refusal(cause, ". Use the primary; 'sm.coordination.jdbc.data-source' can name its DataSource");
			}
			if (needsAdministrator(cause)) {
				return refusal(cause, "");
			}
		}
		for (Throwable cause : Causes.of(failure)) {
			if (cause instanceof CertificateException || REFUSED_TEXT.matcher(quote(cause)).find()) {
				return new StoreAccessException("the login to the coordination database is refused: " + quote(cause),
						failure);
			}
		}
		Throwable root = Causes.root(failure);
		String reason = quote(causes.isEmpty() ? root : causes.get(causes.size() - 1));
		return new CoordinationException("the coordination database failed: " + reason
				+ (reason.contains(quote(root)) ? "" : " (" + quote(root) + ")"), failure);
	}

	/** Whether an error persists until someone changes the database or the account. */
	private static boolean needsAdministrator(SQLException failure) {
		boolean tooManyConnections = causes(failure).stream().anyMatch(SqlErrors::isTooManyConnections);
		return (SqlErrors.isAccessDenied(failure) && !tooManyConnections) || SqlErrors.isDiskFull(failure)
				|| SqlErrors.isAccountUnusable(failure) || SqlErrors.isUnsupportedBinlogFormat(failure);
	}

	private static StoreAccessException refusal(SQLException cause, String advice) {
		return new StoreAccessException("the coordination database refused: " + quote(cause) + advice, cause);
	}

	static boolean isConnectionLost(Throwable failure) {
		return causes(failure).stream()
			.anyMatch((cause) -> SqlErrors.isConnectionLost(cause) || SqlErrors.isDatabaseClosed(cause));
	}

	static List<SQLException> causes(Throwable failure) {
		return Causes.of(failure)
			.stream()
			.filter(SQLException.class::isInstance)
			.map(SQLException.class::cast)
			.toList();
	}

	static String quote(Throwable failure) {
		String message = (failure.getMessage() != null) ? failure.getMessage() : failure.getClass().getSimpleName();
		String line = CONNECTION_ID.matcher(message.lines().findFirst().orElse("")).replaceAll("");
		return Secrets.mask(line);
	}

}
