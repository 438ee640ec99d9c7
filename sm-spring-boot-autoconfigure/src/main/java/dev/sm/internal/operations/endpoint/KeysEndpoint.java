package dev.sm.internal.operations.endpoint;

import dev.sm.event.OperatorAction.Source;
import dev.sm.internal.operations.operator.KeyService;
import dev.sm.internal.operations.operator.OperatorRequest;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;

/**
 * Actuator endpoint that shows and repairs a key, and lists the busiest ones. That is
 * personal data, so it is off by default, and not offered by JMX, which knows no roles.
 */
@WebEndpoint(id = "keys", defaultAccess = Access.NONE)
public class KeysEndpoint {

	private final KeyService keys;

	public KeysEndpoint(KeyService keys) {
		this.keys = keys;
	}

	@ReadOperation
	public WebEndpointResponse<OperationResponseBody> read(SecurityContext security, @Nullable String service,
			@Nullable String key, @Nullable String offset, @Nullable String limit) {
		return EndpointResponses.of(() -> {
			this.keys.operator().requireOperator(security::isUserInRole);
			return (key != null) ? this.keys.describe(service, key, offset, limit) : this.keys.traffic();
		});
	}

	@WriteOperation
	public WebEndpointResponse<OperationResponseBody> execute(SecurityContext security, @Nullable String action,
			@Nullable String service, @Nullable String key, @Nullable String state, @Nullable String value,
			@Nullable String version, @Nullable String inbox, @Nullable String timer) {
		OperatorRequest request = EndpointResponses.request(security, Source.KEYS, action)
			.with("service", service)
			.with("key", key)
			.with("state", state)
			.with("value", value)
			.with("version", version)
			.with("inbox", inbox)
			.with("timer", timer);
		return EndpointResponses.of(() -> this.keys.execute(request, security::isUserInRole));
	}

}
