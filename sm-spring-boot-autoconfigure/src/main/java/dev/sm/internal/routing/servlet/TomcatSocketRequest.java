package dev.sm.internal.routing.servlet;

import java.io.IOException;

import dev.sm.internal.routing.forward.OpenStreams;
import dev.sm.shard.Shard;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpUpgradeHandler;

/**
 * Request that may be upgraded to a WebSocket, which closes when its shard leaves.
 */
final class TomcatSocketRequest extends HttpServletRequestWrapper {

	private static final String TOMCAT = "org.apache.tomcat.websocket.server.WsHttpUpgradeHandler";

	private final Shard shard;

	private final OpenStreams streams;

	TomcatSocketRequest(HttpServletRequest request, Shard shard, OpenStreams streams) {
		super(request);
		this.shard = shard;
		this.streams = streams;
	}

	@Override
	public <T extends HttpUpgradeHandler> T upgrade(Class<T> type) throws IOException, ServletException {
		if (!type.getName().equals(TOMCAT)) {
			return super.upgrade(type);
		}
		TomcatSocket socket = super.upgrade(TomcatSocket.class);
		socket.open(this.shard, this.streams);
		return type.cast(socket);
	}

}
