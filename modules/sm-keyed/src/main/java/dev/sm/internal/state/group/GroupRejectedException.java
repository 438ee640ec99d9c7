package dev.sm.internal.state.group;

import java.io.Serial;
import java.sql.SQLException;

import dev.sm.internal.jdbc.SqlErrors;

import org.springframework.jdbc.core.ConnectionCallback;

/**
 * Reports that a group has failed and is known not to have committed, so that its writes
 * can be retried separately.
 */
final class GroupRejectedException extends RuntimeException {

	@Serial
	private static final long serialVersionUID = 1L;

	GroupRejectedException(Exception cause) {
		super(cause);
	}

	/**
	 * Wraps an auto-committed statement, so that it throws this exception if the database
	 * rejects it. After any other failure, the statement may have committed. A retry
	 * would then report a conflict with that commit, and the application would apply the
	 * same update twice.
	 */
	static <T> ConnectionCallback<T> ifRejected(ConnectionCallback<T> statement) {
		return (connection) -> {
			try {
				return statement.doInConnection(connection);
			}
			catch (SQLException ex) {
				if (SqlErrors.isRowRejected(ex)) {
					throw new GroupRejectedException(ex);
				}
				throw ex;
			}
		};
	}

}
