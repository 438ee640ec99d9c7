package dev.sm.internal.storage.redis;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.KeyTracking;
import io.lettuce.core.TrackingArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.push.PushMessage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Client-side caching of a node: the server reports changes of the keys that were read on
 * a connection, on that same connection. So invalidations and responses stay in order,
 * and come from one server.
 */
final class RedisTracking {

	private static final Logger logger = LoggerFactory.getLogger(RedisTracking.class);

	private final String node;

	private volatile @Nullable KeyTracking listener;

	private boolean warned;

	RedisTracking(String node) {
		this.node = node;
	}

	void setListener(KeyTracking tracking) {
		this.listener = tracking;
	}

	/**
	 * Enables tracking on the server, if there is a listener. If the server rejects this,
	 * the listener is never called.
	 * @param connection a new connection, not used yet; closed on failure
	 * @return the same connection, ready for use
	 */
	CompletionStage<NodeConnection> begin(NodeConnection connection) {
		KeyTracking listener = this.listener;
		if (listener == null || !(connection.lettuce() instanceof StatefulRedisConnection<byte[], byte[]> server)) {
			return CompletableFuture.completedFuture(connection);
		}
		server.addListener((message) -> onPush(listener, message));
		return connection.commands()
			.clientTracking(TrackingArgs.Builder.enabled())
			.handle((done, error) -> settle(connection, listener, error))
			.thenCompose((settled) -> settled);
	}

	private CompletionStage<NodeConnection> settle(NodeConnection connection, KeyTracking listener,
			@Nullable Throwable error) {
		if (error == null) {
			listener.onConnected();
			return CompletableFuture.completedFuture(connection);
		}
		if (StaleConnectionKiller.refused(error)) {
			warn(Futures.unwrap(error));
			return CompletableFuture.completedFuture(connection);
		}
		connection.close();
		return CompletableFuture.failedFuture(Futures.unwrap(error));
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
		List<Object> content = message.getContent(RedisTracking::bytes);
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

	private static Object bytes(ByteBuffer buffer) {
		byte[] bytes = new byte[buffer.remaining()];
		buffer.get(bytes);
		return bytes;
	}

	private synchronized void warn(Throwable refusal) {
		if (!this.warned) {
			this.warned = true;
			logger
				.warn("Node '{}' returned '{}': near cache disabled for this node. It requires Redis 6 or later, RESP3"
						+ " and permission for CLIENT TRACKING", this.node, refusal.getMessage());
		}
	}

}
