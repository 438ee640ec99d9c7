package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

import dev.sm.internal.routing.forward.SocketRelay;
import jakarta.servlet.http.HttpServletRequest;
import org.eclipse.jetty.ee11.servlet.ServletContextRequest;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.HttpStream;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.IteratingCallback;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.PropertyAccessorFactory;

/**
 * Jetty connection for a WebSocket whose owner is another instance.
 */
public final class JettyTunnel extends AbstractConnection implements Connection.UpgradeTo, SocketRelay.Client {

	/** Attribute with the connection that replaces that of a request. */
	static final String UPGRADE = HttpStream.UPGRADE_CONNECTION_ATTRIBUTE;

	private static final String OVER_HTTP2 = "connectProtocolEnabled";

	private final SocketRelay relay;

	private final Queue<ByteBuffer> unsent = new ConcurrentLinkedQueue<>();

	private final Writer writer = new Writer();

	/** What the client has sent with its handshake. */
	private ByteBuffer early = BufferUtil.EMPTY_BUFFER;

	private JettyTunnel(ConnectionMetaData http, SocketRelay relay) {
		super(http.getConnection().getEndPoint(), http.getConnector().getExecutor());
		this.relay = relay;
	}

	/**
	 * Stops offering WebSockets over HTTP/2, which cannot be forwarded. Browsers then use
	 * HTTP/1.1 for them.
	 */
	public static void requireHttp1(Server server) {
		Arrays.stream(server.getConnectors())
			.flatMap((connector) -> connector.getConnectionFactories().stream())
			.filter((factory) -> factory.getProtocol().startsWith("h2"))
			// by name, because Jetty's classes for HTTP/2 may be absent
			.map(PropertyAccessorFactory::forBeanPropertyAccess)
			.filter((factory) -> factory.isWritableProperty(OVER_HTTP2))
			.forEach((factory) -> factory.setPropertyValue(OVER_HTTP2, false));
	}

	static void open(HttpServletRequest request, SocketRelay relay) {
		request.setAttribute(UPGRADE, new JettyTunnel(
				ServletContextRequest.getServletContextRequest(request).getConnectionMetaData(), relay));
	}

	@Override
	public void onUpgradeTo(ByteBuffer early) {
		this.early = early;
	}

	@Override
	public void onOpen() {
		super.onOpen();
		// the owner decides how long a WebSocket may be silent
		getEndPoint().setIdleTimeout(0);
		this.relay.join(this);
		try {
			if (!this.early.hasRemaining() || this.relay.toOwner(this.early)) {
				fillInterested();
			}
		}
		catch (IOException ex) {
			getEndPoint().close(ex);
		}
	}

	@Override
	public void onFillable() {
		try {
			while (true) {
				ByteBuffer buffer = BufferUtil.allocate(SocketRelay.BUFFER);
				int read = getEndPoint().fill(buffer);
				if (read < 0) {
					close();
				}
				else if (read == 0) {
					fillInterested();
				}
				if (read <= 0 || !this.relay.toOwner(buffer)) {
					return;
				}
			}
		}
		catch (IOException ex) {
			getEndPoint().close(ex);
		}
	}

	@Override
	public boolean send(byte[] bytes) {
		this.unsent.add(ByteBuffer.wrap(bytes));
		this.writer.iterate();
		return this.unsent.isEmpty();
	}

	@Override
	public void pause() {
		// nothing is read without interest
	}

	@Override
	public void resume() {
		getExecutor().execute(this::onFillable);
	}

	@Override
	public void end() {
		this.writer.iterate();
	}

	@Override
	public void onClose(@Nullable Throwable cause) {
		super.onClose(cause);
		this.relay.close();
	}

	/** Jetty allows one write at a time. */
	private final class Writer extends IteratingCallback {

		@Override
		protected Action process() {
			boolean over = JettyTunnel.this.relay.isOver();
			Queue<ByteBuffer> unsent = JettyTunnel.this.unsent;
			for (ByteBuffer next = unsent.peek(); next != null; next = unsent.peek()) {
				if (next.hasRemaining()) {
					getEndPoint().write(this, next);
					return Action.SCHEDULED;
				}
				unsent.remove();
			}
			if (over) {
				getEndPoint().close();
			}
			JettyTunnel.this.relay.writable();
			return Action.IDLE;
		}

		@Override
		protected void onCompleteFailure(Throwable cause) {
			getEndPoint().close(cause);
		}

	}

}
