package dev.sm.internal.routing.reactive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

import dev.sm.internal.routing.forward.SocketRelay;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.hc.core5.http.Header;
import org.jspecify.annotations.Nullable;

/**
 * Netty handler for a WebSocket whose owner is another instance. It comes before the HTTP
 * handlers of Reactor Netty, which see no more data.
 */
final class NettyTunnel extends ChannelInboundHandlerAdapter implements SocketRelay.Client {

	private final SocketRelay relay;

	private volatile @Nullable ChannelHandlerContext client;

	NettyTunnel(SocketRelay relay) {
		this.relay = relay;
	}

	@Override
	public void handlerAdded(ChannelHandlerContext context) {
		this.client = context;
		if (!context.channel().isActive()) {
			this.relay.close();
			return;
		}
		StringBuilder head = new StringBuilder("HTTP/1.1 101 Switching Protocols\r\n");
		for (Header header : this.relay.response().getHeaders()) {
			head.append(header.getName()).append(": ").append(header.getValue()).append("\r\n");
		}
		send(head.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1));
		this.relay.join(this);
		resume();
	}

	@Override
	public void channelRead(ChannelHandlerContext context, Object message) throws IOException {
		ByteBuf data = (ByteBuf) message;
		try {
			this.relay.toOwner(ByteBuffer.wrap(ByteBufUtil.getBytes(data)));
		}
		finally {
			data.release();
		}
	}

	@Override
	public void channelReadComplete(ChannelHandlerContext context) {
		// the HTTP decoder would read on, even if the owner accepts no more data
	}

	@Override
	public void channelWritabilityChanged(ChannelHandlerContext context) {
		if (context.channel().isWritable()) {
			this.relay.writable();
		}
	}

	@Override
	public void channelInactive(ChannelHandlerContext context) {
		this.relay.close();
		context.fireChannelInactive();
	}

	@Override
	public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
		context.close();
	}

	@Override
	public boolean send(byte[] bytes) {
		ChannelHandlerContext client = this.client;
		if (client == null) {
			return true;
		}
		client.writeAndFlush(Unpooled.wrappedBuffer(bytes));
		return client.channel().isWritable();
	}

	@Override
	public void pause() {
		read(false);
	}

	@Override
	public void resume() {
		read(true);
	}

	private void read(boolean on) {
		ChannelHandlerContext client = this.client;
		if (client != null) {
			client.channel().config().setAutoRead(on);
		}
	}

	@Override
	public void end() {
		ChannelHandlerContext client = this.client;
		if (client != null) {
			client.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
		}
	}

}
