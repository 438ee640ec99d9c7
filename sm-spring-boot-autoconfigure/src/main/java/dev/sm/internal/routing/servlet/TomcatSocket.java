package dev.sm.internal.routing.servlet;

import java.util.Objects;

import dev.sm.internal.routing.forward.OpenStreams;
import dev.sm.shard.Shard;
import jakarta.servlet.http.WebConnection;
import org.apache.tomcat.util.net.SocketEvent;
import org.apache.tomcat.websocket.server.WsHttpUpgradeHandler;
import org.jspecify.annotations.Nullable;

/**
 * Tomcat upgrade handler for a WebSocket that closes it with "going away" (1001) when its
 * shard leaves. Tomcat creates it.
 */
public final class TomcatSocket extends WsHttpUpgradeHandler implements Runnable {

	private volatile @Nullable Shard shard;

	private volatile @Nullable OpenStreams streams;

	void open(Shard shard, OpenStreams streams) {
		this.shard = shard;
		this.streams = streams;
	}

	@Override
	public void init(WebConnection connection) {
		super.init(connection);
		// only now can it be closed
		Objects.requireNonNull(this.streams).add(Objects.requireNonNull(this.shard), this);
	}

	@Override
	public void run() {
		upgradeDispatch(SocketEvent.STOP);
	}

	@Override
	public void destroy() {
		OpenStreams streams = this.streams;
		Shard shard = this.shard;
		if (streams != null && shard != null) {
			streams.remove(shard, this);
		}
		super.destroy();
	}

}
