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

import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;

/**
 * Utility for WebSockets of shards.
 */
final class NettySockets {

	private static final int UNAVAILABLE = 503;

	private NettySockets() {
	}

	static boolean isRequested(ServerHttpRequest request) {
		return HttpMethod.GET.equals(request.getMethod()) && !ReactiveProxiedRequest.hasBody(request)
				&& "websocket".equalsIgnoreCase(request.getHeaders().getUpgrade());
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
			return join(handshake, request);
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
		Channel channel = socket(request);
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
		Channel channel = socket(request);
		if (channel != null) {
			channel.writeAndFlush(new CloseWebSocketFrame(WebSocketCloseStatus.ENDPOINT_UNAVAILABLE))
				.addListener(ChannelFutureListener.CLOSE);
		}
	}

	private static Mono<Void> join(SocketHandshake handshake, ServerHttpRequest request) {
		ChannelPipeline pipeline = NettyRequests.channel(request).pipeline();
		ChannelHandlerContext codec = pipeline.context(HttpServerCodec.class);
		if (codec == null) {
			handshake.close();
			return Mono.error(new IllegalStateException("the connection cannot become a WebSocket"));
		}
		pipeline.addBefore(codec.name(), null, new NettyTunnel(handshake));
		return Mono.never();
	}

	/** Returns the channel of a request that has become a WebSocket. */
	private static @Nullable Channel socket(ServerHttpRequest request) {
		Channel channel = NettyRequests.channel(request);
		return (channel.pipeline().get("wsencoder") != null) ? channel : null;
	}

}
