package dev.sm.internal.storage.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.NodeUnavailableException;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionStateListener;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Driver of a node's shared connection. The first command opens it. A lost connection is
 * reopened at once, and then with growing delays of at most a second. Commands wait while
 * the first attempt is in progress; after it has failed, they fail immediately. Waiting
 * commands are sent in order, and before all later ones.
 * <p>
 * Lettuce does not reconnect, because it would send unanswered commands again. Instead, a
 * lost connection fails its commands, so that none is executed twice. (To a Redis
 * Cluster, which needs many connections, Lettuce does reconnect, with all such commands
 * filtered out.) A command of a lost connection must also not be executed after those of
 * the next one: see {@link StaleConnectionKiller}.
 */
final class RedisConnectionManager {

	private static final Logger logger = LoggerFactory.getLogger(RedisConnectionManager.class);

	private static final long FIRST_PAUSE_MILLIS = 50;

	private static final long CLOSE_TIMEOUT_MILLIS = 100;

	private static final long MAX_PAUSE_MILLIS = 1000;

	private final String node;

	private final Supplier<CompletionStage<NodeConnection>> connector;

	private final Executor executor;

	private final ConnectionNames names;

	private final StaleConnectionKiller staleConnections;

	private final RedisTracking tracking;

	private final ConnectionFailures reasons;

	private volatile @Nullable NodeConnection connection;

	/** One future for each waiting command, in order; {@code null} if none may wait. */
	private @Nullable List<CompletableFuture<NodeConnection>> waiting;

	private @Nullable Throwable failure;

	private CompletableFuture<@Nullable NodeConnection> attempt = CompletableFuture.completedFuture(null);

	private int failures;

	private boolean again;

	private long moved;

	private boolean closed;

	RedisConnectionManager(String node, Supplier<CompletionStage<NodeConnection>> connector, ConnectionNames names,
			RedisTracking tracking, ConnectionFailures reasons, Executor executor) {
		this.node = node;
		this.reasons = reasons;
		this.connector = connector;
		this.executor = executor;
		this.names = names;
		this.tracking = tracking;
		this.staleConnections = new StaleConnectionKiller(node);
	}

	String node() {
		return this.node;
	}

	/**
	 * Returns the connection, if it is open.
	 * @return the connection or {@code null}
	 */
	@Nullable NodeConnection connection() {
		return this.connection;
	}

	/**
	 * Returns the connection, once the attempt in progress has succeeded.
	 * @return the connection, or a failure if the last attempt failed
	 */
	synchronized CompletionStage<NodeConnection> connected() {
		if (this.closed) {
			return CompletableFuture.failedFuture(closedException());
		}
		if (this.connection != null) {
			return CompletableFuture.completedFuture(this.connection);
		}
		if (this.failure != null) {
			return CompletableFuture.failedFuture(this.reasons.notConnected(this.failure));
		}
		if (this.waiting == null) {
			this.waiting = new ArrayList<>();
			this.executor.execute(this::attempt);
		}
		CompletableFuture<NodeConnection> waiter = new CompletableFuture<>();
		this.waiting.add(waiter);
		return waiter;
	}

	/**
	 * Reports a command without a result. If nothing arrived on the connection since the
	 * command was sent and the command has timed out, the connection may be half open and
	 * is abandoned. So is, at intervals, a connection to a server that has become a
	 * replica.
	 * @param connection the connection that the command was sent on
	 * @param answersBefore the number of the connection's responses when it was sent
	 */
	void failed(NodeConnection connection, long answersBefore, Throwable error) {
		if (Futures.unwrap(error) instanceof RedisCommandExecutionException) {
			connection.answered();
		}
		boolean silent = RedisErrors.timedOut(error) && connection.answers() == answersBefore;
		if (silent) {
			connection.fellSilent();
		}
		if (connection.cluster() == null && (silent || (RedisErrors.movedAway(error) && mayMove()))) {
			lost(connection, error);
		}
	}

	/** A server that remains a replica must not cost a new connection for every write. */
	private synchronized boolean mayMove() {
		long now = System.nanoTime();
		boolean may = this.moved == 0 || now - this.moved > TimeUnit.MILLISECONDS.toNanos(MAX_PAUSE_MILLIS);
		this.moved = may ? now : this.moved;
		return may;
	}

	/**
	 * Abandons the connection, which its client closes. Waits briefly for an attempt in
	 * progress, so that the client is not closed in the middle of it.
	 */
	void close() {
		List<CompletableFuture<NodeConnection>> abandoned;
		CompletableFuture<@Nullable NodeConnection> underWay;
		synchronized (this) {
			this.closed = true;
			this.connection = null;
			abandoned = takeWaiting();
			underWay = this.attempt;
		}
		this.tracking.ended();
		abandoned.forEach((waiter) -> waiter.completeExceptionally(closedException()));
		underWay.copy()
			.completeOnTimeout(null, CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
			.handle((connection, ex) -> true)
			.join();
	}

	private void attempt() {
		CompletableFuture<@Nullable NodeConnection> attempt = new CompletableFuture<>();
		synchronized (this) {
			if (this.closed) {
				return;
			}
			this.attempt = attempt;
		}
		attempt.whenComplete((connected, error) -> {
			if (error == null) {
				up(connected);
			}
			else if (!asksAgain(error)) {
				down(error);
			}
		});
		try {
			this.connector.get()
				.thenCompose(this.staleConnections::begin)
				.thenCompose(this.names::admit)
				.thenCompose(this.tracking::begin)
				.whenComplete((connected, error) -> {
					if (error != null) {
						attempt.completeExceptionally(error);
					}
					else {
						attempt.complete(connected);
					}
				});
		}
		catch (RuntimeException ex) {
			attempt.completeExceptionally(ex);
		}
	}

	/**
	 * A server that rejects a connection sends the reason and closes it, but the close
	 * may be noticed first. One more attempt gives waiting callers the reason.
	 */
	private boolean asksAgain(Throwable error) {
		synchronized (this) {
			this.again = !this.again && this.failure == null && !this.closed && ConnectionFailures.unexplained(error);
			if (!this.again) {
				return false;
			}
		}
		CompletableFuture.delayedExecutor(FIRST_PAUSE_MILLIS, TimeUnit.MILLISECONDS, this.executor)
			.execute(this::attempt);
		return true;
	}

	/**
	 * Sending the waiting commands must not keep a thread of the client from reading
	 * responses.
	 */
	private void up(NodeConnection connected) {
		this.executor.execute(() -> {
			List<CompletableFuture<NodeConnection>> waiters = handOut(connected);
			while (!waiters.isEmpty()) {
				waiters.forEach((waiter) -> waiter.complete(connected));
				waiters = handOut(connected);
			}
		});
	}

	/** Publishes the connection, unless commands wait for it, which come first. */
	private List<CompletableFuture<NodeConnection>> handOut(NodeConnection connected) {
		synchronized (this) {
			if (this.closed) {
				connected.lettuce().closeAsync();
				return List.of();
			}
			if (this.waiting != null && !this.waiting.isEmpty()) {
				List<CompletableFuture<NodeConnection>> first = this.waiting;
				this.waiting = new ArrayList<>();
				return first;
			}
			if (this.failure != null) {
				logger.info("Node '{}' is connected again", this.node);
			}
			this.connection = connected;
			this.failure = null;
			this.again = false;
			this.waiting = null;
		}
		if (connected.cluster() == null) {
			watch(connected);
		}
		return List.of();
	}

	private List<CompletableFuture<NodeConnection>> takeWaiting() {
		List<CompletableFuture<NodeConnection>> taken = this.waiting;
		this.waiting = null;
		return (taken != null) ? taken : List.of();
	}

	private void watch(NodeConnection connected) {
		connected.lettuce().addListener(new RedisConnectionStateListener() {

			@Override
			public void onRedisDisconnected(RedisChannelHandler<?, ?> connection) {
				lost(connected, new NodeUnavailableException("the connection was closed", null));
			}

		});
		if (!connected.lettuce().isOpen()) {
			lost(connected, new NodeUnavailableException("the connection was closed", null));
		}
	}

	/** Fails the connection's commands; later ones wait for a new connection. */
	private void lost(NodeConnection connected, Throwable error) {
		synchronized (this) {
			if (this.connection != connected) {
				return;
			}
			this.connection = null;
			if (connected.answers() > 0) {
				this.failures = 0;
				this.waiting = new ArrayList<>();
			}
		}
		this.tracking.ended();
		connected.lettuce().closeAsync();
		if (connected.answers() > 0) {
			this.executor.execute(this::attempt);
		}
		else {
			down(error);
		}
	}

	private void down(Throwable error) {
		List<CompletableFuture<NodeConnection>> waiters;
		long pause;
		synchronized (this) {
			if (this.closed) {
				return;
			}
			if (this.failure == null) {
				logger.warn("{}. Retrying", this.reasons.notConnected(error).getMessage());
			}
			this.failure = error;
			pause = pause(this.failures++);
			waiters = takeWaiting();
		}
		waiters.forEach((waiter) -> waiter.completeExceptionally(this.reasons.notConnected(error)));
		CompletableFuture.delayedExecutor(pause, TimeUnit.MILLISECONDS, this.executor).execute(this::attempt);
	}

	/**
	 * Doubles the delay, with a random part that spreads instances that lost a node at
	 * the same moment.
	 */
	private static long pause(int failures) {
		long pause = ExponentialBackoff.delay(FIRST_PAUSE_MILLIS, MAX_PAUSE_MILLIS, failures);
		return pause / 2 + ThreadLocalRandom.current().nextLong(pause / 2 + 1);
	}

	private NodeUnavailableException closedException() {
		return new NodeUnavailableException("node '" + this.node + "' is closed", null);
	}

}
