package dev.sm.internal.storage.redis;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.storage.KeyTracking;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.StatefulRedisConnectionImpl;
import io.lettuce.core.TrackingArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.push.PushMessage;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.protocol.ProtocolVersion;
import org.jspecify.annotations.Nullable;

/**
 * Connects a near cache to the client-side caching of Redis. The server reports changes
 * of a key on the same connection on which it was read. So invalidations and responses
 * stay in order, and come from one server.
 */
final class RedisTracking {

	private volatile @Nullable KeyTracking listener;

	void setListener(KeyTracking tracking) {
		this.listener = tracking;
	}

	/**
	 * Enables tracking on the server, if there is a listener. If the server rejects this,
	 * or the connection has fallen back to RESP2, the listener is never called.
	 * @param connection a new connection, not used yet
	 */
	CompletionStage<?> begin(NodeConnection connection) {
		KeyTracking listener = this.listener;
		if (listener == null || !(connection.lettuce() instanceof StatefulRedisConnection<byte[], byte[]> server)) {
			return CompletableFuture.completedFuture(null);
		}
		// Redis accepts CLIENT TRACKING with RESP2 too, but then sends no invalidations.
		if (!(server instanceof StatefulRedisConnectionImpl<?, ?> negotiated)
				|| negotiated.getConnectionState().getNegotiatedProtocolVersion() != ProtocolVersion.RESP3) {
			return CompletableFuture.failedFuture(new RedisCommandExecutionException("RESP2 as its protocol"));
		}
		server.addListener((message) -> onPush(listener, message));
		return connection.commands().clientTracking(TrackingArgs.Builder.enabled()).thenRun(listener::onConnected);
	}

	/** Called when the connection is lost or abandoned. */
	void ended() {
		KeyTracking listener = this.listener;
		if (listener != null) {
			listener.onDisconnected();
		}
	}

	private static void onPush(KeyTracking listener, PushMessage message) {
		if (!"invalidate".equals(message.getType())) {
			return;
		}
		List<Object> content = message.getContent(ByteArrayCodec.INSTANCE::decodeKey);
		Object keys = (content.size() > 1) ? content.get(1) : null;
		if (!(keys instanceof List<?> changed)) {
			listener.allChanged();
			return;
		}
		for (Object key : changed) {
			if (key instanceof byte[] bytes) {
				listener.changed(bytes);
			}
			else {
				listener.allChanged();
			}
		}
	}

}
