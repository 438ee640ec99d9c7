package dev.sm.internal.routing.reactive;

import java.util.regex.Pattern;

import dev.sm.internal.routing.forward.ForwardedHeaders;
import io.netty.channel.Channel;
import reactor.core.publisher.Mono;
import reactor.netty.Connection;
import reactor.netty.http.server.HttpServerRequest;

import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;

/**
 * Utility for what only Reactor Netty knows about a request.
 */
final class NettyRequests {

	private static final Pattern ORIGIN = Pattern.compile("^[^/?#]*://[^/?#]*/?");

	private NettyRequests() {
	}

	static HttpServerRequest of(ServerHttpRequest request) {
		return ServerHttpRequestDecorator.getNativeRequest(request);
	}

	static Connection connection(ServerHttpRequest request) {
		Connection[] connection = new Connection[1];
		of(request).withConnection((found) -> connection[0] = found);
		return connection[0];
	}

	static Channel channel(ServerHttpRequest request) {
		return connection(request).channel();
	}

	/**
	 * Reads the next request after a response. Reactor Netty 1.3.7 forgets that if a
	 * request had to wait for the end of the one before, and is then answered at once:
	 * https://github.com/reactor/reactor-netty/issues/4361
	 */
	static Mono<Void> thenRead(Mono<Void> response, ServerHttpRequest request) {
		Channel channel = channel(request);
		return response.doFinally((signal) -> channel.read());
	}

	/**
	 * Returns the path and the query as the client sent them. Spring's URI may begin with
	 * a forwarded prefix, which the owner would add again.
	 */
	static String uri(ServerHttpRequest request) {
		return ForwardedHeaders.escape(ORIGIN.matcher(of(request).uri()).replaceFirst("/"));
	}

}
