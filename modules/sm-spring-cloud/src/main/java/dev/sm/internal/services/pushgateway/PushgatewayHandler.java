package dev.sm.internal.services.pushgateway;

import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpTimeoutException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

import dev.sm.coordination.CoordinationException;
import dev.sm.internal.services.http.RawBodyFilter;
import jakarta.servlet.http.HttpServletRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.cloud.gateway.server.mvc.handler.ProxyExchange;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.util.Assert;
import org.springframework.web.client.ResourceAccessException;
import org.springframework.web.client.RestClientException;
import org.springframework.web.servlet.function.HandlerFunction;
import org.springframework.web.servlet.function.ServerRequest;
import org.springframework.web.servlet.function.ServerResponse;

/**
 * Handler that forwards a push to the gateway of its group unchanged, or redirects the
 * client. Other gateways may have copies of the group too: before a POST, the latest one
 * is moved, and before a DELETE, all are deleted. Thread-safe.
 */
public final class PushgatewayHandler implements HandlerFunction<ServerResponse> {

	private static final Logger logger = LoggerFactory.getLogger(PushgatewayHandler.class);

	/**
	 * The headers that are not forwarded: they apply to one connection only (RFC 9110,
	 * 7.6.1), or are set again.
	 */
	private static final Set<String> NOT_FORWARDED = Set.of("connection", "keep-alive", "proxy-authenticate",
			"proxy-authorization", "te", "trailer", "transfer-encoding", "upgrade", "host", "content-length", "expect");

	private final PushgatewayRouter router;

	private final PushgatewayRingManager manager;

	private final HttpGateways gateways;

	private final GroupMover mover;

	private final ProxyExchange exchange;

	private final boolean redirects;

	private final boolean triesNext;

	/**
	 * Creates a handler.
	 * @param redirects whether clients are redirected to the gateway with status 307
	 * instead
	 * @param triesNext whether to try the next gateway for the group if one is
	 * unreachable
	 */
	public PushgatewayHandler(PushgatewayRouter router, PushgatewayRingManager manager, HttpGateways gateways,
			GroupMover mover, ProxyExchange exchange, boolean redirects, boolean triesNext) {
		this.router = router;
		this.manager = manager;
		this.gateways = gateways;
		this.mover = mover;
		this.exchange = exchange;
		this.redirects = redirects;
		this.triesNext = triesNext;
	}

	@Override
	public ServerResponse handle(ServerRequest request) throws InterruptedException {
		HttpServletRequest raw = request.servletRequest();
		String path = request.requestPath().pathWithinApplication().value();
		// Remove a trailing slash, which a gateway accepts only after the job's name.
		String target = path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
		if (raw.getQueryString() != null) {
			target += "?" + raw.getQueryString();
		}
		GroupKey key;
		try {
			key = GroupKey.parse(path);
			Assert.isTrue(!RingNote.isNote(key), "the job '" + RingNote.JOB + "' is reserved for the proxy");
			// Web servers accept queries that are not valid in a URI. Answer those with
			// 400 here, instead of failing when the push is forwarded.
			URI.create(target);
		}
		catch (IllegalArgumentException ex) {
			return text(HttpStatus.BAD_REQUEST, String.valueOf(ex.getMessage()));
		}
		if (this.router.ring().members().isEmpty()) {
			return unavailable("no Pushgateway is known to be healthy");
		}
		try (GroupLocks.Lock lock = this.mover.admit(key)) {
			return HttpMethod.DELETE.equals(request.method()) ? delete(request, key, target, lock.topology())
					: push(request, key, target, lock);
		}
		catch (CoordinationException ex) {
			return unavailable(String.valueOf(ex.getMessage()));
		}
		catch (TimeoutException ex) {
			return unavailable(
					"the group may have to move, and the Pushgateways have just changed or have not listed their groups in time. "
							+ "If this lasts, raise 'sm.pushgateway.timeout'");
		}
		catch (ExecutionException | RestClientException ex) {
			return unavailable("a Pushgateway that may have the group has failed: "
					+ ((ex instanceof ExecutionException) ? ex.getCause() : ex));
		}
		finally {
			this.mover.surveyUnlessAtRest(key);
		}
	}

	private ServerResponse push(ServerRequest request, GroupKey key, String target, GroupLocks.Lock lock)
			throws InterruptedException, ExecutionException, TimeoutException {
		GatewayTopology topology = lock.topology();
		if (lock.exclusive() && HttpMethod.POST.equals(request.method())) {
			topology = this.mover.moveIfMisplaced(key);
		}
		else if (lock.exclusive()) {
			this.mover.awaitFormerGateway(key, topology);
		}
		List<String> nodes = topology.nodesFor(key, this.triesNext ? 2 : 1);
		ServerResponse response = send(request, nodes, target);
		if (HttpMethod.PUT.equals(request.method()) && response.statusCode().is2xxSuccessful()) {
			topology.ring().inactive().forEach((node) -> deleteFromInactive(node, key));
		}
		return response;
	}

	/**
	 * An inactive gateway may be about to join, and its cleanup may be over. It would
	 * then show the copy that a PUT has replaced, until the group's next push.
	 */
	private void deleteFromInactive(String node, GroupKey key) {
		try {
			this.gateways.delete(node, key);
		}
		catch (RestClientException ex) {
			logger.debug("Pushgateway {} keeps an older copy until the next cleanup", node, ex);
		}
	}

	/**
	 * The group's own gateway comes last. If it lost the latest copy while another one
	 * kept an older copy, metrics that were removed long ago would be back.
	 */
	private ServerResponse delete(ServerRequest request, GroupKey key, String target, GatewayTopology topology) {
		if (!topology.ring().away().isEmpty()) {
			return unavailable(
					"the Pushgateways " + topology.ring().away() + " may have the group, and cannot be reached. "
							+ "Start them, or remove them from the configuration and from service discovery");
		}
		String own = Objects.requireNonNull(topology.nodeFor(key));
		topology.ring()
			.reachable()
			.stream()
			.filter((node) -> !node.equals(own))
			.forEach((node) -> this.gateways.delete(node, key));
		return send(request, List.of(own), target);
	}

	private ServerResponse send(ServerRequest request, List<String> nodes, String target) {
		if (this.redirects) {
			return ServerResponse.status(HttpStatus.TEMPORARY_REDIRECT)
				.header(HttpHeaders.LOCATION, "http://" + nodes.get(0) + target)
				.build();
		}
		ServerResponse failure = null;
		for (String node : nodes) {
			try {
				return this.exchange.exchange(this.exchange.request(request)
					.uri(URI.create("http://" + node + target))
					.headers(forwardedHeaders(request))
					.responseConsumer(
							(response, built) -> built.headers().putAll(forwardedHeaders(response.getHeaders())))
					.build());
			}
			catch (ResourceAccessException ex) {
				failure = failed(node, ex);
				if (!(ex.getCause() instanceof ConnectException)) {
					// A part of the body may have been sent. It cannot be read again, so
					// the next gateway cannot be tried.
					return failure;
				}
				if (nodes.size() > 1) {
					this.manager.bypassed(node);
				}
			}
		}
		return Objects.requireNonNull(failure);
	}

	private static ServerResponse failed(String node, ResourceAccessException failure) {
		Throwable cause = failure.getCause();
		logger.debug("Pushgateway {} failed", node, failure);
		if (cause instanceof ConnectException) {
			return unavailable("Pushgateway " + node + " cannot be reached");
		}
		return (cause instanceof HttpTimeoutException)
				? text(HttpStatus.GATEWAY_TIMEOUT, "Pushgateway " + node + " did not respond in time")
				: text(HttpStatus.BAD_GATEWAY, "Pushgateway " + node + " failed");
	}

	private static ServerResponse unavailable(String reason) {
		return ServerResponse.status(HttpStatus.SERVICE_UNAVAILABLE)
			.header(HttpHeaders.RETRY_AFTER, "1")
			.contentType(MediaType.TEXT_PLAIN)
			.body(reason + "\n");
	}

	private static ServerResponse text(HttpStatus status, String reason) {
		return ServerResponse.status(status).contentType(MediaType.TEXT_PLAIN).body(reason + "\n");
	}

	private static HttpHeaders forwardedHeaders(ServerRequest request) {
		HttpHeaders passed = forwardedHeaders(request.headers().asHttpHeaders());
		String contentType = RawBodyFilter.contentType(request.servletRequest());
		if (contentType != null) {
			passed.set(HttpHeaders.CONTENT_TYPE, contentType);
		}
		long length = request.servletRequest().getContentLengthLong();
		if (length > 0) {
			// Without a length, the body would be forwarded with chunked encoding.
			passed.setContentLength(length);
		}
		return passed;
	}

	private static HttpHeaders forwardedHeaders(HttpHeaders headers) {
		HttpHeaders passed = new HttpHeaders();
		headers.forEach((name, values) -> {
			if (!NOT_FORWARDED.contains(name.toLowerCase(Locale.ROOT))) {
				passed.addAll(name, values);
			}
		});
		return passed;
	}

}
