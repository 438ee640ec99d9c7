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
 * Manager of a node's shared connection, which a {@link Reconnector} opens and reopens.
 * <p>
 * Lettuce does not reconnect, because it would send unanswered commands again. Instead, a
 * lost connection fails its commands, and {@link RedisNode} decides which to send again.
 * (To a Redis Cluster, which needs many connections, Lettuce does reconnect, with all
 * such commands filtered out.) A command of a lost connection must also not be executed
 * after those of the next one: see {@link StaleConnectionKiller}.
 */
final class RedisConnectionManager implements Reconnector.Connector<NodeConnection> {

	private static final Logger logger = LoggerFactory.getLogger(RedisConnectionManager.class);

	private static final String WITHOUT_KILL = "after a lost connection, Redis may execute an old command"
			+ " after newer ones. Give the Redis user permission for CLIENT ID, CLIENT KILL and INFO";

	/** No guard is needed then: a migration checks these permissions before it starts. */
	private static final String WITHOUT_NAME = "its pool cannot migrate. Give the Redis user permission for CLIENT"
			+ " SETNAME, CLIENT LIST, CLIENT KILL and the key 'sm:node'";

	private static final String WITHOUT_TRACKING = "near cache disabled for this node. It requires Redis 6 or later,"
			+ " RESP3 and permission for CLIENT TRACKING";

	private static final Duration CLOSE_TIMEOUT = Duration.ofMillis(100);

	private static final Duration SEARCH_INTERVAL = Duration.ofSeconds(1);

	private final NodeClient client;

	private final NodeConfig config;

	private final StaleConnectionKiller staleConnections = new StaleConnectionKiller();

	private final RedisTracking tracking;

	private final ConnectionFailures failures;

	private final Reconnector<NodeConnection> reconnector;

	private final Set<String> warned = ConcurrentHashMap.newKeySet();

	private long nextSearch = System.nanoTime();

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
	CompletionStage<NodeConnection> connected(long began) {
		return this.reconnector.connected(began);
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
	boolean failed(NodeConnection connection, Throwable error) {
		if (connection.cluster() != null) {
			return false;
		}
		if (current() == connection && (error instanceof IOException || !connection.channel().isActive()
				|| (error instanceof RedisCommandExecutionException && maySearch()))) {
			this.reconnector.lost(connection);
		}
		return current() != connection;
	}

	/** A server that remains a replica must not cost a new connection for every write. */
	private synchronized boolean maySearch() {
		long now = System.nanoTime();
		if (now - this.nextSearch < 0) {
			return false;
		}
		this.nextSearch = now + SEARCH_INTERVAL.toNanos();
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
		return Futures.send(() -> optional(this.staleConnections.endPrevious(connection), WITHOUT_KILL))
			.thenCompose((ended) -> optional(ConnectionNames.admit(connection, this.config.guard()), WITHOUT_NAME))
			.thenCompose((admitted) -> optional(this.tracking.begin(connection), WITHOUT_TRACKING))
			.thenApply((tracked) -> connection)
			.whenComplete((prepared, error) -> {
				if (error != null) {
					connection.close();
				}
			});
	}

	/** Goes on without a step that the server does not permit, and warns of it once. */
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
	 * A server that rejects a connection sends the reason and closes it, but the close
	 * may be noticed first.
	 */
	@Override
	public boolean isUnexplained(Throwable error) {
		return ConnectionFailures.unexplained(error);
	}

	@Override
	public void onConnected(NodeConnection connection) {
		if (connection.cluster() == null) {
			connection.channel().closeFuture().addListener((closed) -> this.reconnector.lost(connection));
		}
	}

	@Override
	public void release(NodeConnection connection) {
		this.tracking.ended();
		// after the responses that are on their way, which tell what was not executed
		connection.commands().ping().whenComplete((pong, error) -> connection.close());
	}

}
