package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.Reconnector;
import dev.sm.storage.NodeUnavailableException;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionStateListener;
import org.jspecify.annotations.Nullable;

/**
 * Manager of a node's shared connection, which a {@link Reconnector} opens and reopens.
 * <p>
 * Lettuce does not reconnect, because it would send unanswered commands again. Instead, a
 * lost connection fails its commands, so that none is executed twice. (To a Redis
 * Cluster, which needs many connections, Lettuce does reconnect, with all such commands
 * filtered out.) A command of a lost connection must also not be executed after those of
 * the next one: see {@link StaleConnectionKiller}.
 */
final class RedisConnectionManager implements Reconnector.Connector<NodeConnection> {

	private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(100);

	private static final Duration PRIMARY_SEARCH_INTERVAL = Duration.ofSeconds(1);

	private final String node;

	private final RedisClients clients;

	private final ConnectionNames names;

	private final StaleConnectionKiller staleConnections;

	private final RedisTracking tracking;

	private final ConnectionFailures failures;

	private final Reconnector<NodeConnection> reconnector;

	private long nextPrimarySearch = System.nanoTime();

	RedisConnectionManager(String node, RedisClients clients, ConnectionNames names, RedisTracking tracking,
			ConnectionFailures failures) {
		this.node = node;
		this.clients = clients;
		this.names = names;
		this.tracking = tracking;
		this.failures = failures;
		this.staleConnections = new StaleConnectionKiller(node);
		this.reconnector = new Reconnector<>(node, this, SharedClientResources.connecting());
	}

	String node() {
		return this.node;
	}

	@Nullable NodeConnection current() {
		return this.reconnector.current();
	}

	CompletionStage<NodeConnection> connected() {
		return this.reconnector.connected();
	}

	/**
	 * Reports a command without a result. If nothing arrived on the connection since the
	 * command was sent and the command has timed out, the connection may be half open and
	 * is abandoned. So is, at intervals, a connection to a server that has become a
	 * replica.
	 * @param responsesBefore the number of the connection's responses when it was sent
	 */
	void failed(NodeConnection connection, long responsesBefore, Throwable error) {
		if (Futures.unwrap(error) instanceof RedisCommandExecutionException) {
			connection.countResponse();
		}
		boolean silent = RedisErrors.timedOut(error) && connection.responses() == responsesBefore;
		if (silent) {
			connection.markSilent();
		}
		if (connection.cluster() == null && (silent || (RedisErrors.isReadOnly(error) && maySearchPrimary()))) {
			abandon(connection, error);
		}
	}

	/** A server that remains a replica must not cost a new connection for every write. */
	private synchronized boolean maySearchPrimary() {
		long now = System.nanoTime();
		if (now - this.nextPrimarySearch < 0) {
			return false;
		}
		this.nextPrimarySearch = now + PRIMARY_SEARCH_INTERVAL.toNanos();
		return true;
	}

	private void abandon(NodeConnection connection, Throwable error) {
		if (connection.responses() > 0) {
			this.reconnector.lost(connection);
		}
		else {
			this.reconnector.failed(connection, error);
		}
	}

	/**
	 * Abandons the connection, which its client closes. Waits briefly for an attempt in
	 * progress, so that the client is not closed in the middle of it.
	 */
	void close() {
		CompletionStage<NodeConnection> attempt = this.reconnector.close();
		this.tracking.ended();
		attempt.handle((connection, error) -> true)
			.toCompletableFuture()
			.completeOnTimeout(false, CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
			.join();
	}

	@Override
	public CompletionStage<NodeConnection> connect() {
		return this.clients.connect()
			.thenCompose(this.staleConnections::begin)
			.thenCompose(this.names::admit)
			.thenCompose(this.tracking::begin);
	}

	@Override
	public NodeUnavailableException notConnected(Throwable error) {
		return this.failures.notConnected(error);
	}

	/**
	 * A server that rejects a connection sends the reason and closes it, but the close
	 * may be noticed first.
	 */
	@Override
	public boolean isUnexplained(Throwable error) {
		return ConnectionFailures.unexplained(error);
	}

	@Override
	public void onConnected(NodeConnection connection) {
		if (connection.cluster() != null) {
			return;
		}
		Runnable onClosed = () -> abandon(connection, new NodeUnavailableException("the connection was closed", null));
		connection.lettuce().addListener(new RedisConnectionStateListener() {

			@Override
			public void onRedisDisconnected(RedisChannelHandler<?, ?> handler) {
				onClosed.run();
			}

		});
		// It may have been closed before it had the listener.
		if (!connection.lettuce().isOpen()) {
			onClosed.run();
		}
	}

	@Override
	public void release(NodeConnection connection) {
		this.tracking.ended();
		connection.lettuce().closeAsync();
	}

}
