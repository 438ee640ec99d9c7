package dev.sm.internal.routing.reactive;

import dev.sm.internal.routing.forward.ForwardingInfo;
import reactor.netty.http.server.HttpRequestDecoderSpec;
import reactor.netty.http.server.HttpServer;
import reactor.netty.http.server.HttpServerRequest;

import org.springframework.http.server.reactive.ServerHttpRequest;

/**
 * Limits for the request line and the headers of clients. The web server accepts more,
 * because instances send longer headers than their clients, and because HTTP/2 has no
 * limit of its own for the URI. Thread-safe.
 */
public final class HeaderLimit {

	private static final int URI_TOO_LONG = 414;

	private static final int HEADERS_TOO_LARGE = 431;

	private volatile int line = Integer.MAX_VALUE;

	private volatile int headers = Integer.MAX_VALUE;

	/** Takes over the limits of a server, and raises those of the server. */
	public HttpServer takeOver(HttpServer server) {
		HttpRequestDecoderSpec own = server.configuration().decoder();
		this.line = own.maxInitialLineLength();
		this.headers = own.maxHeaderSize();
		return server.httpRequestDecoder((spec) -> spec.maxHeaderSize(sum(this.headers, ForwardingInfo.MARGIN))
			.maxInitialLineLength(sum(this.line, this.headers))
			.validateHeaders(own.validateHeaders())
			.initialBufferSize(own.initialBufferSize())
			.allowDuplicateContentLengths(own.allowDuplicateContentLengths())
			.allowPartialChunks(own.allowPartialChunks())
			.h2cMaxContentLength(own.h2cMaxContentLength()));
	}

	private static int sum(long one, long other) {
		return (int) Math.min(one + other, Integer.MAX_VALUE);
	}

	/** Returns the status with which to refuse the request of a client, or 0. */
	int refusal(ServerHttpRequest request) {
		HttpServerRequest netty = NettyRequests.of(request);
		if (netty.version().majorVersion() > 1) {
			return 0;
		}
		if (netty.method().name().length() + netty.uri().length() + "  HTTP/1.1".length() > this.line) {
			return URI_TOO_LONG;
		}
		int[] length = { 0 };
		netty.requestHeaders()
			.iteratorCharSequence()
			.forEachRemaining((each) -> length[0] += each.getKey().length() + ": ".length() + each.getValue().length());
		return (length[0] > this.headers) ? HEADERS_TOO_LARGE : 0;
	}

}
