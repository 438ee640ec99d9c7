package dev.sm.internal.routing.servlet;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;

import dev.sm.internal.routing.forward.SocketRelay;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.WebConnection;
import org.apache.coyote.http11.upgrade.InternalHttpUpgradeHandler;
import org.apache.coyote.http11.upgrade.UpgradeInfo;
import org.apache.tomcat.util.net.AbstractEndpoint.Handler.SocketState;
import org.apache.tomcat.util.net.SSLSupport;
import org.apache.tomcat.util.net.SocketEvent;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.jspecify.annotations.Nullable;

/**
 * Tomcat upgrade handler for a WebSocket whose owner is another instance. Tomcat creates
 * it.
 */
public final class TomcatTunnel implements InternalHttpUpgradeHandler, SocketRelay.Client {

	private volatile @Nullable SocketRelay relay;

	private volatile @Nullable SocketWrapperBase<?> client;

	static void open(HttpServletRequest request, SocketRelay relay) throws IOException, ServletException {
		request.upgrade(TomcatTunnel.class).relay = relay;
	}

	private SocketRelay relay() {
		return Objects.requireNonNull(this.relay, "the tunnel must be open");
	}

	@Override
	public void setSocketWrapper(SocketWrapperBase<?> wrapper) {
		this.client = wrapper;
	}

	@Override
	public void init(WebConnection connection) {
		relay().join(this);
	}

	@Override
	public SocketState upgradeDispatch(SocketEvent event) {
		SocketWrapperBase<?> client = this.client;
		try {
			if (client != null && event == SocketEvent.OPEN_READ) {
				return read(client);
			}
			if (client != null && event == SocketEvent.OPEN_WRITE) {
				return flush(client);
			}
			if (event == SocketEvent.STOP) {
				relay().leave();
			}
		}
		catch (IOException ex) {
			// the client has disconnected
		}
		return SocketState.CLOSED;
	}

	private SocketState read(SocketWrapperBase<?> client) throws IOException {
		byte[] buffer = new byte[SocketRelay.BUFFER];
		while (!relay().isOver()) {
			int read = client.read(false, buffer, 0, buffer.length);
			if (read < 0) {
				return SocketState.CLOSED;
			}
			if (read == 0) {
				return SocketState.UPGRADED;
			}
			if (!relay().toOwner(ByteBuffer.wrap(buffer, 0, read))) {
				return SocketState.SUSPENDED;
			}
		}
		return SocketState.CLOSED;
	}

	/** The relay must not write at the same time. */
	private SocketState flush(SocketWrapperBase<?> client) throws IOException {
		synchronized (relay()) {
			if (client.flush(false)) {
				client.registerWriteInterest();
				return SocketState.UPGRADED;
			}
			relay().writable();
			return relay().isOver() ? SocketState.CLOSED : SocketState.UPGRADED;
		}
	}

	@Override
	public boolean send(byte[] bytes) throws IOException {
		SocketWrapperBase<?> client = this.client;
		if (client == null) {
			return true;
		}
		client.write(false, bytes, 0, bytes.length);
		boolean left = client.flush(false);
		if (left) {
			client.registerWriteInterest();
		}
		return !left;
	}

	@Override
	public void pause() {
		// Tomcat does so when a read ends with SUSPENDED
	}

	@Override
	public void resume() {
		dispatch(SocketEvent.OPEN_READ);
	}

	/** Tomcat only closes a connection on one of its own threads. */
	@Override
	public void end() {
		dispatch(SocketEvent.OPEN_WRITE);
	}

	private void dispatch(SocketEvent event) {
		SocketWrapperBase<?> client = this.client;
		if (client != null) {
			client.processSocket(event, true);
		}
	}

	@Override
	public void destroy() {
		relay().close();
	}

	@Override
	public void setSslSupport(SSLSupport sslSupport) {
		// the container handles TLS
	}

	@Override
	public void timeoutAsync(long now) {
		// there is no timeout
	}

	@Override
	public @Nullable UpgradeInfo getUpgradeInfo() {
		return null;
	}

}
