package dev.sm.internal.operations.endpoint;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

import dev.sm.event.OperatorAction.Source;
import dev.sm.event.OperatorLog;
import dev.sm.internal.operations.operator.OperatorRequest;
import dev.sm.internal.operations.operator.OperatorService;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * Actuator endpoint that shows inboxes, and retries or discards messages that fail. It
 * also lists the inboxes and states that have rows, and that no instance declares.
 */
@Endpoint(id = "inboxes", defaultAccess = Access.READ_ONLY)
public class InboxesEndpoint {

	private static final List<String> ACTIONS = List.of("retry", "discard");

	private final OperatorService operator;

	public InboxesEndpoint(OperatorService operator) {
		this.operator = operator;
	}

	@ReadOperation
	public WebEndpointResponse<OperationResponseBody> inboxes(SecurityContext security) {
		boolean seesData = this.operator.mayOperate(EndpointResponses.roles(security));
		return EndpointResponses.of(() -> this.operator.inboxes(this.operator.readInboxes(), seesData));
	}

	@WriteOperation
	public WebEndpointResponse<OperationResponseBody> execute(SecurityContext security, @Nullable String action,
			@Nullable String inbox, @Nullable String id, @Nullable String all, @Nullable String group,
			@Nullable String atMost) {
		Map<String, @Nullable String> parameters = new HashMap<>();
		parameters.put("inbox", inbox);
		parameters.put("id", id);
		parameters.put("all", all);
		parameters.put("group", group);
		parameters.put("atMost", atMost);
		OperatorRequest request = new OperatorRequest(OperatorLog.name(security.getPrincipal()), Source.INBOXES, action,
				parameters);
		return EndpointResponses.of(() -> this.operator.execute(request, ACTIONS, EndpointResponses.roles(security)));
	}

}
