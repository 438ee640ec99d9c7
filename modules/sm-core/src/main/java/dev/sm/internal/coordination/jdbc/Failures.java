package dev.sm.internal.coordination.jdbc;

import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Secrets;
import dev.sm.internal.schema.SchemaException;

/**
 * Translator of the failures of drivers and pools. Each message quotes the database.
 */
final class Failures {

	/** The states of a login, a database, a schema, a table, a right, and a full disk. */
	private static final Pattern REFUSED = Pattern.compile("28...|3[DF]000|42...|90079|9009[56]|53100");

	/** MySQL's codes of a full disk, a host, a log format, and an unusable account. */
	private static final Set<Integer> REFUSED_CODES = Set.of(1021, 1114, 1130, 1665, 1820, 1862, 3118, 4151);

	/** MySQL's codes of too many connections, some with the state of a missing right. */
	private static final Set<Integer> CROWDED_CODES = Set.of(1040, 1203, 1226);

	/** PgBouncer and the drivers give these the state of a lost connection. */
	private static final Pattern REFUSED_TEXT = Pattern
		.compile("authentication failed|no such (user|database)|no password was provided"
				+ "|Public Key Retrieval is not allowed|RSA public key is not available"
				+ "|does not support SSL|not provided by server|ssl not enabled in the server|SSL required"
				+ "|No suitable driver|claims to not accept jdbcUrl");

	/** MariaDB's id of the connection, which would make each refusal look new. */
	private static final Pattern CONNECTION_ID = Pattern.compile("\\(conn=\\d+\\) ");

	private Failures() {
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
			if (Dialect.isReadOnly(cause)) {
				return refusal(cause, ". Use the primary; 'sm.coordination.jdbc.data-source' can name its DataSource");
			}
			if ((REFUSED.matcher(state(cause)).matches() && !isCrowded(cause))
					|| REFUSED_CODES.contains(cause.getErrorCode())) {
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

	private static StoreAccessException refusal(SQLException cause, String advice) {
		return new StoreAccessException("the coordination database refused: " + quote(cause) + advice, cause);
	}

	/** Whether the server has no room for another connection. */
	private static boolean isCrowded(Throwable failure) {
		return causes(failure).stream()
			.anyMatch((cause) -> state(cause).equals("53300") || CROWDED_CODES.contains(cause.getErrorCode()));
	}

	static boolean isConnectionLost(Throwable failure) {
		return causes(failure).stream().anyMatch((cause) -> state(cause).matches("08...|57P..|90067|90098|90121"));
	}

	static List<SQLException> causes(Throwable failure) {
		return Causes.of(failure)
			.stream()
			.filter(SQLException.class::isInstance)
			.map(SQLException.class::cast)
			.toList();
	}

	private static String state(SQLException failure) {
		return String.valueOf(failure.getSQLState());
	}

	static String quote(Throwable failure) {
		String message = (failure.getMessage() != null) ? failure.getMessage() : failure.getClass().getSimpleName();
		String line = CONNECTION_ID.matcher(message.lines().findFirst().orElse("")).replaceAll("");
		return Secrets.mask(line);
	}

}
