package dev.sm.internal.routing.reactive;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.FileRegion;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import reactor.netty.Connection;
import reactor.netty.http.server.HttpServerRequest;

import org.springframework.http.server.reactive.ServerHttpRequest;

/**
 * Keeps each response to another instance as long as its head says. Reactor Netty sends
 * all that a method writes. Clients share the connection, so the rest would become the
 * response of the next one. Tomcat and Jetty drop such bytes themselves.
 */
final class ResponseFraming extends ChannelOutboundHandlerAdapter {

	private static final long UNKNOWN = -1;

	/** The bytes that the current response still lacks; 0 between responses. */
	private long missing;

	private ResponseFraming() {
	}

	/** Applies to the connection of a request from now on. HTTP/2 needs no such help. */
	static void enforce(ServerHttpRequest request) {
		ChannelPipeline pipeline = NettyRequests.channel(request).pipeline();
		ChannelHandlerContext codec = pipeline.context(HttpServerCodec.class);
		if (codec != null && pipeline.get(ResponseFraming.class) == null) {
			// next to the codec, because compression changes the length
			pipeline.addAfter(codec.name(), null, new ResponseFraming());
		}
	}

	@Override
	@SuppressWarnings("FutureReturnValueIgnored") // the promise has the result
	public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
		if (message instanceof HttpResponse response) {
			this.missing = hasBody(response, context.channel()) ? HttpUtil.getContentLength(response, UNKNOWN) : 0;
		}
		Object allowed = (this.missing != UNKNOWN) ? cut(message) : message;
		if (message instanceof LastHttpContent) {
			if (this.missing > 0) {
				// the other instance would wait for the rest
				promise = promise.unvoid().addListener(ChannelFutureListener.CLOSE);
			}
			this.missing = 0;
		}
		context.write(allowed, promise);
	}

	private static boolean hasBody(HttpResponse response, Channel channel) {
		int status = response.status().code();
		return status >= 200 && status != 204 && status != 205 && status != 304
				&& !(Connection.from(channel) instanceof HttpServerRequest request
						&& request.method().equals(HttpMethod.HEAD));
	}

	private Object cut(Object message) {
		if (message instanceof FileRegion file) {
			if (file.count() > this.missing) {
				// a region cannot be cut, so the response ends too early
				file.release();
				return Unpooled.EMPTY_BUFFER;
			}
			this.missing -= file.count();
		}
		else if (((message instanceof HttpContent part) ? part.content() : message) instanceof ByteBuf bytes) {
			if (bytes.readableBytes() > this.missing) {
				ByteBuf start = bytes.slice(bytes.readerIndex(), (int) this.missing);
				this.missing = 0;
				return (message instanceof HttpContent part) ? part.replace(start) : start;
			}
			this.missing -= bytes.readableBytes();
		}
		return message;
	}

}
