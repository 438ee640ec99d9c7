package dev.sm.internal.services.pushgateway;

import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpTimeoutException;
import java.util.List;
import java.util.Locale;
import java.util.Set;

import dev.sm.internal.services.http.RawBodyFilter;
import jakarta.servlet.http.HttpServletRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.cloud.gateway.server.mvc.handler.ProxyExchange;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.web.client.ResourceAccessException;
import org.springframework.web.servlet.function.HandlerFunction;
import org.springframework.web.servlet.function.ServerRequest;
import org.springframework.web.servlet.function.ServerResponse;

/**
 * Handler that forwards a push to the gateway of its group unchanged, or redirects the
 * client. Thread-safe.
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
	public PushgatewayHandler(PushgatewayRouter router, ProxyExchange exchange, boolean redirects, boolean triesNext) {
		this.router = router;
		this.exchange = exchange;
		this.redirects = redirects;
		this.triesNext = triesNext;
	}

	@Override
	public ServerResponse handle(ServerRequest request) {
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
			// Web servers accept queries that are not valid in a URI. Answer those with
			// 400 here, instead of failing when the push is forwarded.
			URI.create(target);
		}
		catch (IllegalArgumentException ex) {
			return text(HttpStatus.BAD_REQUEST, String.valueOf(ex.getMessage()));
		}
		List<String> nodes = this.router.nodesFor(key, this.triesNext ? 2 : 1);
		if (nodes.isEmpty()) {
			return unavailable("no Pushgateway is known to be healthy");
		}
		if (this.redirects) {
			return ServerResponse.status(HttpStatus.TEMPORARY_REDIRECT)
				.header(HttpHeaders.LOCATION, "http://" + nodes.get(0) + target)
				.build();
		}
		return send(request, nodes, target);
	}

	private ServerResponse send(ServerRequest request, List<String> nodes, String target) {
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
			}
		}
		return (failure != null) ? failure : unavailable("no Pushgateway is known to be healthy");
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
