package dev.sm.internal.message;

import java.sql.SQLException;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.jdbc.SqlErrors;

/**
 * Thrown if a listener has run, and the database has not stored the outcome: that the
 * message is done, has failed, or is postponed. The row still looks due, so the
 * {@link Dispatcher} must keep its key waiting until the write has succeeded.
 */
@SuppressWarnings("serial")
final class UnstoredOutcomeException extends RuntimeException {

	private final Runnable write;

	private UnstoredOutcomeException(Runnable write, Throwable cause) {
		super(cause);
		this.write = write;
	}

	/**
	 * Runs the write of an outcome, and throws this exception if it fails.
	 * @param write must be safe to repeat, also on another thread or after the loss of
	 * the shard
	 */
	static void store(Runnable write) {
		try {
			write.run();
		}
		catch (RuntimeException | Error ex) {
			throw new UnstoredOutcomeException(write, ex);
		}
	}

	/** Repeats the write, and throws a new such exception if it fails again. */
	void storeAgain() {
		store(this.write);
	}

	/**
	 * Whether the database has rejected this write for its content, so that waiting will
	 * not help, and the writes of other keys may succeed.
	 */
	boolean isRowRejected() {
		SQLException error = Causes.find(this, SQLException.class);
		return error != null && (SqlErrors.isPacketTooLarge(error) || (SqlErrors.isRowRejected(error)
				&& !SqlErrors.isMissingOrForbidden(error) && !SqlErrors.isConflict(error)));
	}

}
