package dev.sm.internal.storage.redis;

import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.Closing;
import dev.sm.internal.storage.Reconnector;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeUnavailableException;
import io.lettuce.core.RedisCommandExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares, monitors and replaces the connection that all commands to a node share, with
 * the help of a {@link Reconnector}. Thread-safe.
 * <p>
 * Lettuce's own reconnect is turned off, because it would send unanswered commands again,
 * and an increment could count twice. Instead, a lost connection fails its commands, and
 * {@link RedisNode} decides which to send again. Only for a Redis Cluster, which needs
 * many connections, does Lettuce reconnect, and there it is told to drop such commands.
 * {@link StaleConnectionKiller} ensures that no command of a lost connection is executed
 * after those of the next one.
 */
final class RedisConnectionManager implements Reconnector.Connector<NodeConnection> {

	private static final Logger logger = LoggerFactory.getLogger(RedisConnectionManager.class);

	private static final String WITHOUT_KILL = "after a lost connection, Redis may execute an old command"
			+ " after newer ones. Give the Redis user permission for CLIENT ID, CLIENT KILL and INFO";

	/**
	 * The warning for a connection that cannot be named. It is safe to use without its
	 * guard, because a migration checks these permissions before it starts.
	 */
	private static final String WITHOUT_NAME = "its pool cannot migrate. Give the Redis user permission for CLIENT"
			+ " SETNAME, CLIENT LIST, CLIENT KILL and the key 'sm:node'";

	private static final String WITHOUT_TRACKING = "near cache disabled for this node. It requires Redis 6 or later,"
			+ " RESP3 and permission for CLIENT TRACKING";

	private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(100);

	private static final Duration RECONNECT_INTERVAL = Duration.ofSeconds(1);

	private final NodeClient client;

	private final NodeConfig config;

	private final StaleConnectionKiller staleConnections = new StaleConnectionKiller();

	private final RedisTracking tracking;

	private final ConnectionFailures failures;

	private final Reconnector<NodeConnection> reconnector;

	private final Set<String> warned = ConcurrentHashMap.newKeySet();

	private long nextReconnectAtNanos = System.nanoTime();

	RedisConnectionManager(NodeConfig config, RedisServerSettings settings, RedisTracking tracking) {
		this.client = new NodeClient(config.id(), settings, config.timeout());
		this.config = config;
		this.tracking = tracking;
		this.failures = new ConnectionFailures(config.id(), settings.names(), settings.tls());
		this.reconnector = new Reconnector<>(config.id(), this, SharedClientResources.connecting(),
				config.reconnectWait());
	}

	@Nullable NodeConnection current() {
		return this.reconnector.current();
	}

	/** Returns the connection for a command that began at this time. */
	CompletionStage<NodeConnection> getOrConnect(long startedAtNanos) {
		return this.reconnector.getOrConnect(startedAtNanos);
	}

	/** Returns the exception for a command that has waited too long for a connection. */
	NodeUnavailableException timedOut(Throwable timeout) {
		Throwable failure = this.reconnector.lastFailure();
		return (failure != null) ? notConnected(failure) : this.failures.timedOutConnecting(timeout);
	}

	/**
	 * Reports a command that found the node unavailable. A connection is replaced if it
	 * is broken, or if its server refuses commands: a new one may lead to the new
	 * primary, and is only used once the server has loaded its data or ended its script.
	 * @param error the error of Lettuce
	 * @return whether there will be another connection
	 */
	boolean reportFailure(NodeConnection connection, Throwable error) {
		if (connection.cluster() != null) {
			return false;
		}
		if (current() == connection && (error instanceof IOException || !connection.channel().isActive()
				|| (error instanceof RedisCommandExecutionException && tryAcquireReconnectPermit()))) {
			this.reconnector.onConnectionLost(connection);
		}
		return current() != connection;
	}

	/**
	 * Allows at most one reconnect a second because of refused commands. Otherwise a
	 * server that remains a replica would cost a new connection for every write.
	 */
	private synchronized boolean tryAcquireReconnectPermit() {
		long nowNanos = System.nanoTime();
		if (nowNanos - this.nextReconnectAtNanos < 0) {
			return false;
		}
		this.nextReconnectAtNanos = nowNanos + RECONNECT_INTERVAL.toNanos();
		return true;
	}

	/**
	 * Closes the client with its connection. Waits briefly for an attempt in progress, so
	 * that the client is not closed in the middle of it.
	 */
	void close() {
		CompletionStage<NodeConnection> attempt = this.reconnector.close();
		this.tracking.ended();
		attempt.handle((connection, error) -> true)
			.toCompletableFuture()
			.completeOnTimeout(false, CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
			.join();
		Closing.run(this.config.id(), this.client::close);
	}

	@Override
	public CompletionStage<NodeConnection> connect() {
		return this.client.connect().thenCompose(this::prepare);
	}

	/**
	 * Makes a new connection ready for use, or closes it. The connections to a Redis
	 * Cluster cannot be prepared, because Lettuce opens them automatically.
	 */
	private CompletionStage<NodeConnection> prepare(NodeConnection connection) {
		if (connection.cluster() != null) {
			return CompletableFuture.completedFuture(connection);
		}
		return Futures.send(() -> optional(this.staleConnections.killPrevious(connection), WITHOUT_KILL))
			.thenCompose((ended) -> optional(ConnectionNames.admit(connection, this.config.guard()), WITHOUT_NAME))
			.thenCompose((admitted) -> optional(this.tracking.begin(connection), WITHOUT_TRACKING))
			.thenApply((tracked) -> connection)
			.whenComplete((prepared, error) -> {
				if (error != null) {
					connection.close();
				}
			});
	}

	/** Skips a step that the server does not permit, and logs the consequence once. */
	private CompletionStage<Boolean> optional(CompletionStage<?> step, String consequence) {
		return step.thenApply((done) -> true).exceptionallyCompose((error) -> {
			if (!RedisErrors.isPermanentRefusal(error)) {
				return CompletableFuture.failedFuture(error);
			}
			if (this.warned.add(consequence)) {
				logger.warn("Node '{}' returned '{}': {}", this.config.id(), Futures.unwrap(error).getMessage(),
						consequence);
			}
			return CompletableFuture.completedFuture(false);
		});
	}

	@Override
	public NodeUnavailableException notConnected(Throwable error) {
		return this.failures.notConnected(error);
	}

	/**
	 * Asks for a second attempt if the connection was just closed. A server that rejects
	 * a connection sends the reason first, but Lettuce may notice the close before it.
	 */
	@Override
	public boolean isUnexplained(Throwable error) {
		return ConnectionFailures.isUnexplained(error);
	}

	@Override
	public void onConnected(NodeConnection connection) {
		if (connection.cluster() == null) {
			connection.channel().closeFuture().addListener((closed) -> this.reconnector.onConnectionLost(connection));
		}
	}

	@Override
	public void release(NodeConnection connection) {
		this.tracking.ended();
		// The ping delays the close until the outstanding responses have arrived. They
		// show which commands the server has refused, and so are safe to send again.
		connection.commands().ping().whenComplete((pong, error) -> connection.close());
	}

}
