package dev.sm.internal.operations.endpoint;

import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

import com.fasterxml.jackson.annotation.JsonValue;
import dev.sm.event.OperatorAction.Source;
import dev.sm.event.OperatorLog;
import dev.sm.internal.operations.operator.OperatorRequest;
import dev.sm.internal.operations.operator.RequestFailedException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * Translation between the actuator's types and those of the operator service.
 */
final class EndpointResponses {

	private EndpointResponses() {
	}

	/** Returns the view of a supplier, or the status and error for its exception. */
	static WebEndpointResponse<OperationResponseBody> of(Supplier<Object> view) {
		try {
			return new WebEndpointResponse<>(new Body(view.get()));
		}
		catch (RuntimeException ex) {
			RequestFailedException failure = RequestFailedException.of(ex);
			return new WebEndpointResponse<>(new Body(Map.of("error", String.valueOf(failure.getMessage()))),
					failure.status());
		}
	}

	/** Returns a request of the current user, still without fields. */
	static OperatorRequest request(SecurityContext user, Source source, @Nullable String action) {
		return new OperatorRequest(OperatorLog.name(user.getPrincipal()), source, action, Map.of());
	}

	/** JMX has no roles, but access rules of its own. */
	static Predicate<String> roles(SecurityContext user) {
		return (role) -> SecurityContext.NONE.equals(user) || user.isUserInRole(role);
	}

	/**
	 * Makes the actuator write a view with its own JSON mapper, not the application's.
	 * The views cannot implement the interface, because the console needs no actuator.
	 */
	record Body(@JsonValue Object view) implements OperationResponseBody {

	}

}
