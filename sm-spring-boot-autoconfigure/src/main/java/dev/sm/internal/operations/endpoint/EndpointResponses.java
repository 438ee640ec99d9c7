package dev.sm.internal.operations.endpoint;

import java.util.Collection;
import java.util.TreeSet;
import java.util.function.Supplier;

import dev.sm.cache.MigrationRefusedException;
import dev.sm.manager.ShardManagerException;

import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * Factory for the endpoints' responses: the requested data, or a status with an error.
 */
final class EndpointResponses {

	private static final int STATUS_FORBIDDEN = 403;

	private static final int STATUS_CONFLICT = 409;

	private EndpointResponses() {
	}

	/** Returns the data of a supplier, or the error for its exception. */
	static WebEndpointResponse<OperationResponseBody> of(Supplier<OperationResponseBody> answer) {
		try {
			return new WebEndpointResponse<>(answer.get());
		}
		catch (Operators.NotAllowedException ex) {
			return error(STATUS_FORBIDDEN, ex);
		}
		catch (UnknownNameException ex) {
			return error(WebEndpointResponse.STATUS_NOT_FOUND, ex);
		}
		catch (IllegalArgumentException ex) {
			return error(WebEndpointResponse.STATUS_BAD_REQUEST, ex);
		}
		catch (ShardManagerException ex) {
			return error(switch (ex.getKind()) {
				case NOT_FOUND -> WebEndpointResponse.STATUS_NOT_FOUND;
				case CONFLICT -> STATUS_CONFLICT;
				case UNAVAILABLE -> WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE;
			}, ex);
		}
		catch (MigrationRefusedException ex) {
			return error(ex.isUnknownPool() ? WebEndpointResponse.STATUS_NOT_FOUND : STATUS_CONFLICT, ex);
		}
	}

	/**
	 * Creates the exception for an unknown name.
	 * @param what the type of the name, such as {@code pool}
	 */
	static IllegalArgumentException unknown(String what, String name, Collection<String> known) {
		return new UnknownNameException(
				"there is no " + what + " '" + name + "' (there is " + new TreeSet<>(known) + ")");
	}

	private static WebEndpointResponse<OperationResponseBody> error(int status, RuntimeException ex) {
		String message = ex.getMessage();
		return new WebEndpointResponse<>(new ErrorBody((message != null) ? message : ex.getClass().getSimpleName()),
				status);
	}

	/** Response for a failed request. */
	record ErrorBody(String error) implements OperationResponseBody {

	}

	/** Thrown when a request names something that does not exist. */
	@SuppressWarnings("serial")
	private static final class UnknownNameException extends IllegalArgumentException {

		private UnknownNameException(String message) {
			super(message);
		}

	}

}
