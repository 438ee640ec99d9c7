package dev.sm.internal.operations.endpoint;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

import dev.sm.internal.services.pushgateway.GroupKey;
import dev.sm.internal.services.pushgateway.PushgatewayRouter;
import dev.sm.internal.services.pushgateway.PushgatewayStatus;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * Actuator endpoint that shows the active Pushgateways, and the one for a group of
 * metrics.
 */
@Endpoint(id = "pushgateway", defaultAccess = Access.READ_ONLY)
public class PushgatewayEndpoint {

	private final PushgatewayRouter router;

	private final Supplier<PushgatewayStatus> status;

	public PushgatewayEndpoint(PushgatewayRouter router, Supplier<PushgatewayStatus> status) {
		this.router = router;
		this.status = status;
	}

	/**
	 * Returns all gateways, or the one for a group.
	 * @param path a path such as {@code /metrics/job/backup}, or {@code null} for the
	 * gateways
	 * @return the gateways, or the group and its gateway
	 */
	@ReadOperation
	public WebEndpointResponse<OperationResponseBody> gateways(@Nullable String path) {
		return EndpointResponses.of(() -> (path != null) ? group(path) : this.status.get());
	}

	private Map<String, Object> group(String path) {
		try {
			GroupKey key = GroupKey.parse(path);
			List<String> nodes = this.router.nodesFor(key, 3);
			Map<String, Object> body = new LinkedHashMap<>();
			body.put("labels", key.labels());
			body.put("key", key.canonical());
			body.put("node", nodes.isEmpty() ? null : nodes.get(0));
			body.put("nodes", nodes);
			return body;
		}
		catch (IllegalArgumentException ex) {
			throw new IllegalArgumentException("'path': " + ex.getMessage(), ex);
		}
	}

}
