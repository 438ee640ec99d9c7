package dev.sm.internal.routing.reactive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;

import dev.sm.internal.routing.forward.ProxiedRequest;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.LastHttpContent;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.message.BasicHeader;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.publisher.BaseSubscriber;
import reactor.netty.Connection;

import org.springframework.http.server.reactive.ServerHttpRequest;

/**
 * Body of a request that is received piece by piece, as fast as the owner reads it. It
 * holds none of Netty's buffers. Thread-safe.
 */
final class FluxBody extends BaseSubscriber<byte[]> implements ProxiedRequest.Source {

	private final ServerHttpRequest request;

	private final Connection connection;

	private Runnable ready = () -> {
	};

	private Consumer<Throwable> failed = (cause) -> {
	};

	private volatile @Nullable ByteBuffer piece;

	private volatile boolean complete;

	private volatile List<Header> trailers = List.of();

	/** To be created when the request arrives, because Reactor Netty drops trailers. */
	FluxBody(ServerHttpRequest request) {
		this.request = request;
		this.connection = NettyRequests.connection(request);
		this.connection.addHandlerLast(new TrailerHandler());
	}

	@Override
	public void start(Runnable ready, Consumer<Throwable> failed) {
		this.ready = ready;
		this.failed = failed;
		NettyRequests.of(this.request).receive().asByteArray().subscribe(this);
	}

	@Override
	public int read(byte[] target) {
		// in this order, because the last piece comes before the end
		boolean complete = this.complete;
		ByteBuffer piece = this.piece;
		if (piece == null) {
			return complete ? -1 : 0;
		}
		int length = Math.min(piece.remaining(), target.length);
		piece.get(target, 0, length);
		if (!piece.hasRemaining()) {
			this.piece = null;
			request(1);
		}
		return length;
	}

	@Override
	public List<Header> trailers() {
		return this.trailers;
	}

	@Override
	public void stop() {
		dispose();
	}

	@Override
	protected void hookOnSubscribe(Subscription subscription) {
		subscription.request(1);
	}

	@Override
	protected void hookOnNext(byte[] next) {
		if (next.length == 0) {
			request(1);
			return;
		}
		this.piece = ByteBuffer.wrap(next);
		this.ready.run();
	}

	@Override
	protected void hookOnComplete() {
		if (this.connection.isDisposed()) {
			// Reactor Netty has discarded the body, and reports a regular end
			this.failed.accept(new IOException("the client has gone"));
			return;
		}
		this.complete = true;
		this.ready.run();
	}

	@Override
	protected void hookOnError(Throwable failure) {
		this.failed.accept(failure);
	}

	/** Notes the trailers. Reactor Netty removes it at the end of the request. */
	private final class TrailerHandler extends ChannelInboundHandlerAdapter {

		@Override
		public void channelRead(ChannelHandlerContext context, Object message) {
			if (message instanceof LastHttpContent last && !last.trailingHeaders().isEmpty()) {
				FluxBody.this.trailers = last.trailingHeaders()
					.entries()
					.stream()
					.<Header>map((each) -> new BasicHeader(each.getKey(), each.getValue()))
					.toList();
			}
			context.fireChannelRead(message);
		}

	}

}
