package dev.sm.internal.routing.forward;

import java.io.IOException;
import java.nio.ByteBuffer;

import org.apache.hc.core5.concurrent.CallbackContribution;
import org.apache.hc.core5.concurrent.FutureCallback;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpResponse;
import org.apache.hc.core5.http.HttpStatus;
import org.apache.hc.core5.http.impl.nio.ClientHttp1IOEventHandler;
import org.apache.hc.core5.http.impl.nio.ClientHttp1StreamDuplexerFactory;
import org.apache.hc.core5.http.impl.nio.DefaultHttpResponseFactory;
import org.apache.hc.core5.http.impl.nio.DefaultHttpResponseParser;
import org.apache.hc.core5.http.nio.AsyncClientEndpoint;
import org.apache.hc.core5.http.nio.AsyncClientExchangeHandler;
import org.apache.hc.core5.http.nio.AsyncPushConsumer;
import org.apache.hc.core5.http.nio.HandlerFactory;
import org.apache.hc.core5.http.nio.SessionInputBuffer;
import org.apache.hc.core5.http.nio.command.RequestExecutionCommand;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.apache.hc.core5.http.protocol.HttpProcessorBuilder;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.reactor.Command;
import org.apache.hc.core5.reactor.IOSession;
import org.apache.hc.core5.reactor.ProtocolIOSession;
import org.jspecify.annotations.Nullable;

/**
 * Connection outside the pool, for the handshake of one WebSocket. The handshake is an
 * ordinary {@link Exchange}, except that status 101 hands the connection to a
 * {@link SocketRelay}.
 */
final class SocketHandshake extends AsyncClientEndpoint {

	private final IOSession session;

	private final Exchange exchange;

	private SocketHandshake(IOSession session, Exchange exchange) {
		this.session = session;
		this.exchange = exchange;
	}

	/** Returns a callback that starts an exchange on a new connection. */
	static FutureCallback<IOSession> starting(Exchange exchange) {
		return new CallbackContribution<>(exchange) {

			@Override
			public void completed(IOSession session) {
				SocketHandshake handshake = new SocketHandshake(session, exchange);
				session.upgrade(new ClientHttp1IOEventHandler(
						new ClientHttp1StreamDuplexerFactory(HttpProcessorBuilder.create().build(), Forwarder.HTTP,
								Forwarder.CODING, null, () -> handshake.new Parser(), null, null)
							.create((ProtocolIOSession) session)));
				exchange.completed(handshake);
			}

		};
	}

	@Override
	public void execute(AsyncClientExchangeHandler handler, @Nullable HandlerFactory<AsyncPushConsumer> pushes,
			HttpContext context) {
		this.session.enqueue(new RequestExecutionCommand(handler, context), Command.Priority.NORMAL);
	}

	@Override
	public void releaseAndReuse() {
		releaseAndDiscard();
	}

	@Override
	public void releaseAndDiscard() {
		this.session.close(CloseMode.GRACEFUL);
	}

	@Override
	public boolean isConnected() {
		return this.session.isOpen();
	}

	/** HttpCore would take the frames after status 101 for the next response. */
	private final class Parser extends DefaultHttpResponseParser<HttpResponse> {

		private Parser() {
			super(Forwarder.HTTP, DefaultHttpResponseFactory.INSTANCE);
		}

		@Override
		public @Nullable HttpResponse parse(SessionInputBuffer buffer, boolean end) throws IOException, HttpException {
			HttpResponse response = super.parse(buffer, end);
			if (response == null || response.getCode() != HttpStatus.SC_SWITCHING_PROTOCOLS) {
				return response;
			}
			ByteBuffer frames = ByteBuffer.allocate(buffer.length());
			buffer.read(frames);
			SocketHandshake.this.exchange
				.upgraded(new SocketRelay(SocketHandshake.this.session, response, frames.array()));
			return null;
		}

	}

}
