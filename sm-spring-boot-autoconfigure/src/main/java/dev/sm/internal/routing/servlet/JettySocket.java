package dev.sm.internal.routing.servlet;

import dev.sm.internal.routing.forward.OpenStreams;
import dev.sm.shard.Shard;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.websocket.core.CloseStatus;
import org.eclipse.jetty.websocket.core.OutgoingEntry;
import org.eclipse.jetty.websocket.core.WebSocketConnection;

/**
 * Listener for a WebSocket in Jetty that closes it with "going away" (1001) when its
 * shard leaves.
 */
record JettySocket(WebSocketConnection socket, Shard shard,
		OpenStreams streams) implements Connection.Listener, Runnable {

	/** Watches a connection, if it is a WebSocket. */
	static void watch(Object connection, Shard shard, OpenStreams streams) {
		// by name, because other upgrades need no library for WebSockets
		if (connection.getClass().getName().equals("org.eclipse.jetty.websocket.core.WebSocketConnection")) {
			JettySocket listener = new JettySocket((WebSocketConnection) connection, shard, streams);
			listener.socket.addEventListener(listener);
		}
	}

	@Override
	public void onOpened(Connection connection) {
		this.streams.add(this.shard, this);
	}

	@Override
	public void run() {
		this.socket.enqueueFrame(
				new OutgoingEntry.Builder(CloseStatus.toFrame(CloseStatus.SHUTDOWN), Callback.from(this.socket::close))
					.build());
	}

	@Override
	public void onClosed(Connection connection) {
		this.streams.remove(this.shard, this);
	}

}
