package dev.sm.internal.operations.endpoint;

import java.util.List;
import java.util.function.Predicate;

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

	private final boolean allowsChanges;

	/**
	 * @param allowsChanges whether the access to this endpoint is unrestricted
	 */
	public InboxesEndpoint(OperatorService operator, boolean allowsChanges) {
		this.operator = operator;
		this.allowsChanges = allowsChanges;
	}

	@ReadOperation
	public WebEndpointResponse<OperationResponseBody> inboxes(SecurityContext security) {
		// A request over JMX has no user, and so no roles.
		Predicate<String> hasRole = SecurityContext.NONE.equals(security) ? null : security::isUserInRole;
		boolean seesData = this.operator.seesData(hasRole, this.allowsChanges);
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
