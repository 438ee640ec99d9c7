package dev.sm.internal.operations.operator;

import java.util.Collection;
import java.util.TreeSet;

import dev.sm.cache.MigrationRefusedException;
import dev.sm.manager.ShardManagerException;

/**
 * Failure of an operator's request, with its HTTP status. Below 500, nothing has changed.
 */
@SuppressWarnings("serial")
public final class RequestFailedException extends RuntimeException {

	private static final int BAD_REQUEST = 400;

	private static final int FORBIDDEN = 403;

	private static final int NOT_FOUND = 404;

	private static final int CONFLICT = 409;

	private static final int SERVICE_UNAVAILABLE = 503;

	private final int status;

	RequestFailedException(int status, String message) {
		super(message);
		this.status = status;
	}

	public static RequestFailedException forbidden(String message) {
		return new RequestFailedException(FORBIDDEN, message);
	}

	static RequestFailedException notFound(String message) {
		return new RequestFailedException(NOT_FOUND, message);
	}

	static RequestFailedException conflict(String message) {
		return new RequestFailedException(CONFLICT, message);
	}

	public static RequestFailedException unavailable(String message) {
		return new RequestFailedException(SERVICE_UNAVAILABLE, message);
	}

	/**
	 * @param what the type of the name, such as {@code pool}
	 */
	static RequestFailedException unknown(String what, String name, Collection<String> known) {
		return new RequestFailedException(NOT_FOUND,
				"there is no " + what + " '" + name + "' (there is " + new TreeSet<>(known) + ")");
	}

	/** Translates an exception that a request can cause, and rethrows any other. */
	public static RequestFailedException of(RuntimeException ex) {
		if (ex instanceof RequestFailedException failure) {
			return failure;
		}
		return new RequestFailedException(status(ex),
				(ex.getMessage() != null) ? ex.getMessage() : ex.getClass().getSimpleName());
	}

	private static int status(RuntimeException ex) {
		if (ex instanceof ShardManagerException refusal) {
			return switch (refusal.getKind()) {
				case NOT_FOUND -> NOT_FOUND;
				case CONFLICT -> CONFLICT;
				case UNAVAILABLE -> SERVICE_UNAVAILABLE;
			};
		}
		if (ex instanceof MigrationRefusedException refusal) {
			return refusal.isUnknownPool() ? NOT_FOUND : CONFLICT;
		}
		if (ex instanceof IllegalArgumentException) {
			return BAD_REQUEST;
		}
		throw ex;
	}

	public int status() {
		return this.status;
	}

	boolean isRefusal() {
		return this.status != SERVICE_UNAVAILABLE;
	}

}
