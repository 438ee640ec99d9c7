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
 * Actuator endpoint that shows, runs, pauses and resumes jobs. The job is no part of the
 * path, because its name is any text, and servers refuse a slash there.
 */
@Endpoint(id = "jobs", defaultAccess = Access.READ_ONLY)
public class JobsEndpoint {

	private static final List<String> ACTIONS = List.of("run", "pause", "resume");

	private final OperatorService operator;

	public JobsEndpoint(OperatorService operator) {
		this.operator = operator;
	}

	@ReadOperation
	public WebEndpointResponse<OperationResponseBody> jobs(@Nullable String job, @Nullable String shard,
			@Nullable String offset, @Nullable String limit) {
		return EndpointResponses.of(() -> this.operator.jobs(job, shard, offset, limit));
	}

	@WriteOperation
	public WebEndpointResponse<OperationResponseBody> execute(SecurityContext security, @Nullable String action,
			@Nullable String job, @Nullable String shard, @Nullable String all) {
		OperatorRequest request = EndpointResponses.request(security, Source.JOBS, action)
			.with("job", job)
			.with("shard", shard)
			.with("all", all);
		return EndpointResponses.of(() -> this.operator.execute(request, ACTIONS, EndpointResponses.roles(security)));
	}

}
