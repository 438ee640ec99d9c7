package dev.sm.internal.routing.reactive;

import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import reactor.netty.http.server.HttpServerRequest;

import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.util.ClassUtils;

/**
 * Utility that tells the forwarding instance that this one executes a request. Reactor
 * Netty would only do so when a controller reads the body. Other servers do so at once.
 */
final class NettyExpectation {

	private static final boolean NETTY = ClassUtils.isPresent("reactor.netty.http.server.HttpServerRequest",
			NettyExpectation.class.getClassLoader());

	private NettyExpectation() {
	}

	static void meet(ServerHttpRequest request) {
		if (NETTY) {
			Netty.meet(ServerHttpRequestDecorator.getNativeRequest(request));
		}
	}

	/** Apart, because its types may be absent. */
	private static final class Netty {

		private static void meet(Object request) {
			if (request instanceof HttpServerRequest netty && netty.requestHeaders().contains(HttpHeaderNames.EXPECT)) {
				netty.requestHeaders().remove(HttpHeaderNames.EXPECT);
				netty.withConnection((connection) -> connection.channel()
					.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE,
							Unpooled.EMPTY_BUFFER)));
			}
		}

	}

}
