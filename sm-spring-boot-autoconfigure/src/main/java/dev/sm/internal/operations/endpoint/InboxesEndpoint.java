package dev.sm.internal.operations.endpoint;

import java.util.List;

import dev.sm.event.OperatorAction.Source;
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
			@Nullable String version) {
		OperatorRequest request = EndpointResponses.request(security, Source.INBOXES, action)
			.with("inbox", inbox)
			.with("id", id)
			.with("all", all)
			.with("group", group)
			.with("version", version);
		return EndpointResponses.of(() -> this.operator.execute(request, ACTIONS, EndpointResponses.roles(security)));
	}

}
