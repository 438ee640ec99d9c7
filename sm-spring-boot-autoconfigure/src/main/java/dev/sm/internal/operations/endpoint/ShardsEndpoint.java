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
 * Actuator endpoint that shows the owners of shards, and accepts requests of operators.
 */
@Endpoint(id = "shards", defaultAccess = Access.READ_ONLY)
public class ShardsEndpoint {

	private static final List<String> ACTIONS = List.of("add", "update", "remove", "move", "drain", "resume");

	private final OperatorService operator;

	public ShardsEndpoint(OperatorService operator) {
		this.operator = operator;
	}

	@ReadOperation
	public OperationResponseBody services() {
		return new EndpointResponses.Body(Map.of("services", this.operator.services()));
	}

	/** Returns a page of a service's shards, or the owner of a key. */
	@ReadOperation
	public WebEndpointResponse<OperationResponseBody> service(@Selector String service, @Nullable String offset,
			@Nullable String limit, @Nullable String key) {
		return EndpointResponses.of(() -> (key != null) ? this.operator.owner(service, key)
				: this.operator.service(service, offset, limit));
	}

	@WriteOperation
	public WebEndpointResponse<OperationResponseBody> execute(SecurityContext security, @Selector String service,
			@Nullable String action, @Nullable String shard, @Nullable String participant, @Nullable String task,
			@Nullable String weight, @Nullable String tags, @Nullable String pin, @Nullable String group) {
		OperatorRequest request = EndpointResponses.request(security, Source.SHARDS, action)
			.with("service", service)
			.with("shard", shard)
			.with("participant", participant)
			.with("task", task)
			.with("weight", weight)
			.with("tags", tags)
			.with("pin", pin)
			.with("group", group);
		return EndpointResponses.of(() -> this.operator.execute(request, ACTIONS, EndpointResponses.roles(security)));
	}

}
