package dev.sm.internal.routing.reactive;

import dev.sm.internal.routing.forward.SocketRelay;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

import org.springframework.http.server.reactive.ServerHttpRequest;

/**
 * Utility for WebSockets of shards.
 */
final class NettySockets {

	private NettySockets() {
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

	/** Joins the connection of a request with a relay. The result never completes. */
	static Mono<Void> join(SocketRelay relay, ChannelPipeline pipeline) {
		ChannelHandlerContext codec = pipeline.context(HttpServerCodec.class);
		if (codec == null) {
			relay.close();
			return Mono.error(new IllegalStateException("the connection cannot become a WebSocket"));
		}
		pipeline.addBefore(codec.name(), null, new NettyTunnel(relay));
		return Mono.never();
	}

	/** Returns the channel of a request that has become a WebSocket. */
	private static @Nullable Channel socket(ServerHttpRequest request) {
		Channel channel = NettyRequests.channel(request);
		return (channel.pipeline().get("wsencoder") != null) ? channel : null;
	}

}
