package dev.sm.internal.operations.endpoint;

import java.util.List;
import java.util.Map;

import dev.sm.event.OperatorAction.Source;
import dev.sm.internal.operations.operator.OperatorRequest;
import dev.sm.internal.operations.operator.OperatorService;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * Actuator endpoint that shows and controls the migrations of the pools.
 */
@Endpoint(id = "migration", defaultAccess = Access.READ_ONLY)
public class MigrationEndpoint {

	private static final List<String> ACTIONS = List.of("plan", "begin", "end", "abort");

	private final OperatorService operator;

	public MigrationEndpoint(OperatorService operator) {
		this.operator = operator;
	}

	@ReadOperation
	public OperationResponseBody migrations() {
		return new EndpointResponses.Body(Map.of("pools", this.operator.migrations()));
	}

	@WriteOperation
	public WebEndpointResponse<OperationResponseBody> execute(SecurityContext security, @Selector String pool,
			@Nullable String action, @Nullable String nodes, @Nullable String mode, @Nullable String continuum,
			@Nullable String hash, @Nullable String ownsAllKeys) {
		OperatorRequest request = EndpointResponses.request(security, Source.MIGRATION, action)
			.with("pool", pool)
			.with("nodes", nodes)
			.with("mode", mode)
			.with("continuum", continuum)
			.with("hash", hash)
			.with("ownsAllKeys", ownsAllKeys);
		return EndpointResponses.of(() -> this.operator.execute(request, ACTIONS, EndpointResponses.roles(security)));
	}

}
