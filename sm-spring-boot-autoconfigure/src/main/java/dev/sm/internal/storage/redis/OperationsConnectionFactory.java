package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import dev.sm.internal.concurrent.Futures;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.event.command.CommandFailedEvent;
import io.lettuce.core.event.command.CommandListener;
import org.jspecify.annotations.Nullable;

import org.springframework.data.redis.RedisConnectionFailureException;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;

/**
 * Connection factory of native operations. Lettuce must not reopen their shared
 * connection, because the guard has to admit each one. So the first operation that finds
 * it lost replaces it. Operations are never sent again.
 */
final class OperationsConnectionFactory extends NodeConnectionFactory {

	/** A connection that was not used for this long is tested before it is. */
	private static final Duration TRUST_TIME = Duration.ofMillis(50);

	/** A server that remains a replica must not cost a new connection for every write. */
	private static final Duration SEARCH_INTERVAL = Duration.ofSeconds(1);

	private final Supplier<CompletionStage<?>> recovery;

	private volatile @Nullable CompletableFuture<NodeConnection> shared;

	/** The operations that wait for a connection. */
	private final Set<CompletableFuture<?>> waiting = ConcurrentHashMap.newKeySet();

	private volatile long usedAt;

	private long searchedAt = System.nanoTime() - SEARCH_INTERVAL.toNanos();

	/**
	 * Creates a factory.
	 * @param recovery completes when the node is reachable, and fails if waiting for that
	 * is of no use
	 */
	OperationsConnectionFactory(RedisConfiguration server, LettuceClientConfiguration client,
			@Nullable ConnectionNames guarded, OpenChannels channels, Supplier<CompletionStage<?>> recovery) {
		super(server, client, guarded, channels);
		this.recovery = recovery;
	}

	@Override
	public void afterPropertiesSet() {
		super.afterPropertiesSet();
		getRequiredNativeClient().addListener(new CommandListener() {

			@Override
			public void commandFailed(CommandFailedEvent event) {
				if (RedisErrors.isReadOnly(event.getCause()) && maySearch()) {
					replaceConnection();
				}
			}

		});
	}

	private synchronized boolean maySearch() {
		long now = System.nanoTime();
		boolean due = now - this.searchedAt >= SEARCH_INTERVAL.toNanos();
		this.searchedAt = due ? now : this.searchedAt;
		return due;
	}

	/** Makes the next operation open a new connection. */
	void replaceConnection() {
		CompletableFuture<NodeConnection> current = this.shared;
		if (current != null) {
			discard(current);
		}
	}

	@Override
	protected @Nullable StatefulRedisConnection<byte[], byte[]> getSharedConnection() {
		if (isClusterAware()) {
			return null;
		}
		// a first failure finds the loss, and a second one a server that is restarting
		CompletableFuture<NodeConnection> usable = tested().exceptionallyCompose((lost) -> tested())
			.exceptionallyCompose((down) -> this.recovery.get().thenCompose((up) -> tested()));
		try {
			NodeConnection connection = usable.isDone() ? usable.join() : await(usable);
			return (StatefulRedisConnection<byte[], byte[]>) connection.lettuce();
		}
		catch (CompletionException ex) {
			throw new RedisConnectionFailureException("Unable to connect to Redis", Futures.unwrap(ex));
		}
	}

	@SuppressWarnings("CollectionUndefinedEquality") // by identity
	private NodeConnection await(CompletableFuture<NodeConnection> usable) {
		this.waiting.add(usable);
		try {
			if (!isRunning()) {
				failWaiting();
			}
			return usable.orTimeout(getTimeout(), TimeUnit.MILLISECONDS).join();
		}
		finally {
			this.waiting.remove(usable);
		}
	}

	@Override
	public void destroy() {
		super.destroy();
		// an attempt to connect never ends if its event loop ends first
		failWaiting();
	}

	private void failWaiting() {
		this.waiting.forEach((each) -> each.completeExceptionally(new IllegalStateException("the node is closed")));
	}

	private CompletableFuture<NodeConnection> tested() {
		CompletableFuture<NodeConnection> known = this.shared;
		CompletableFuture<NodeConnection> current = (known != null) ? known : open();
		return current.thenCompose(this::test).whenComplete((connection, error) -> {
			if (error != null) {
				discard(current);
			}
		});
	}

	private CompletionStage<NodeConnection> test(NodeConnection connection) {
		if (connection.channel().isActive() && System.nanoTime() - this.usedAt < TRUST_TIME.toNanos()) {
			this.usedAt = System.nanoTime();
			return CompletableFuture.completedFuture(connection);
		}
		return Heartbeat.responded(connection.commands().ping()).thenApply((pong) -> {
			this.usedAt = System.nanoTime();
			return connection;
		});
	}

	private synchronized CompletableFuture<NodeConnection> open() {
		CompletableFuture<NodeConnection> current = this.shared;
		if (current == null) {
			// resolving a host name may block
			current = CompletableFuture.supplyAsync(this::connect, SharedClientResources.connecting())
				.thenCompose((connecting) -> connecting);
			this.shared = current;
		}
		return current;
	}

	private void discard(CompletableFuture<NodeConnection> connection) {
		synchronized (this) {
			if (this.shared != connection) {
				return;
			}
			this.shared = null;
		}
		connection.thenAccept((old) -> old.close());
	}

}
