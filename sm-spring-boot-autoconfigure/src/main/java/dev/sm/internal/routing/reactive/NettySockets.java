package dev.sm.internal.routing.reactive;

import dev.sm.internal.routing.forward.ForwardedSocket;
import dev.sm.internal.routing.forward.SocketHandshake;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.netty.http.server.HttpServerRequest;

import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.util.ClassUtils;

/**
 * Utility for WebSockets of shards, which needs Reactor Netty.
 */
final class NettySockets {

	private static final boolean NETTY = ClassUtils.isPresent("reactor.netty.http.server.HttpServerRequest",
			NettySockets.class.getClassLoader());

	private static final int UNAVAILABLE = 503;

	private NettySockets() {
	}

	static boolean isRequested(ServerHttpRequest request) {
		return "websocket".equalsIgnoreCase(request.getHeaders().getUpgrade());
	}

	/** Whether the web server of a request supports this. */
	static boolean areSupported(ServerHttpRequest request) {
		return NETTY && Netty.channel(request) != null;
	}

	/**
	 * Forwards a WebSocket to its owner. The result never completes after the upgrade.
	 */
	static Mono<Void> forward(ForwardedSocket socket, ServerHttpRequest request, ServerHttpResponse response) {
		return Mono.fromCallable(socket::awaitHandshake)
			.subscribeOn(Schedulers.boundedElastic())
			.singleOptional()
			.flatMap((handshake) -> handshake.map((completed) -> respond(completed, request, response))
				.orElseGet(() -> ReactiveProxiedRequest.refuse(response, UNAVAILABLE, socket.failureReason())))
			.doOnCancel(socket::close);
	}

	private static Mono<Void> respond(SocketHandshake handshake, ServerHttpRequest request,
			ServerHttpResponse response) {
		if (handshake.isUpgraded()) {
			return Netty.join(handshake, request);
		}
		handshake.close();
		response.setStatusCode(HttpStatusCode.valueOf(handshake.status()));
		handshake.headers(response.getHeaders()::add);
		return response.setComplete();
	}

	/**
	 * Runs an action when the WebSocket of a request has closed.
	 * @return whether the request has become a WebSocket
	 */
	static boolean whenClosed(ServerHttpRequest request, Runnable action) {
		Channel channel = NETTY ? Netty.socket(request) : null;
		if (channel == null) {
			return false;
		}
		channel.closeFuture().addListener((closed) -> action.run());
		return true;
	}

	/**
	 * Closes the WebSocket of a request with "going away", so that its client reconnects.
	 */
	static void leave(ServerHttpRequest request) {
		Channel channel = NETTY ? Netty.socket(request) : null;
		if (channel != null) {
			channel.writeAndFlush(new CloseWebSocketFrame(WebSocketCloseStatus.ENDPOINT_UNAVAILABLE))
				.addListener(ChannelFutureListener.CLOSE);
		}
	}

	/** Apart, because its types may be absent. */
	private static final class Netty {

		private static @Nullable Channel channel(ServerHttpRequest request) {
			Channel[] channel = new Channel[1];
			if (ServerHttpRequestDecorator.getNativeRequest(request) instanceof HttpServerRequest netty) {
				netty.withConnection((connection) -> channel[0] = connection.channel());
			}
			return channel[0];
		}

		private static Mono<Void> join(SocketHandshake handshake, ServerHttpRequest request) {
			Channel channel = channel(request);
			ChannelPipeline pipeline = (channel != null) ? channel.pipeline() : null;
			ChannelHandlerContext codec = (pipeline != null) ? pipeline.context(HttpServerCodec.class) : null;
			if (pipeline == null || codec == null) {
				handshake.close();
				return Mono.error(new IllegalStateException("the connection cannot become a WebSocket"));
			}
			pipeline.addBefore(codec.name(), null, new NettyTunnel(handshake));
			return Mono.never();
		}

		/** Returns the channel of a request that has become a WebSocket. */
		private static @Nullable Channel socket(ServerHttpRequest request) {
			Channel channel = channel(request);
			return (channel != null && channel.pipeline().get("wsencoder") != null) ? channel : null;
		}

	}

}
