package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.KeyTracking;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.TrackingStorage;
import org.jspecify.annotations.Nullable;

/**
 * Client of a Redis node: a single server, a primary behind sentinels, or a cluster. All
 * commands share one connection, on which Lettuce pipelines them.
 */
final class RedisNode implements TrackingStorage {

	private final String id;

	private final Duration timeout;

	private final RedisServerSettings settings;

	private final RedisClients clients;

	private final RedisConnectionManager connections;

	private final RedisCommands commands;

	private final RedisTracking tracking;

	private final ConnectionFailures failures;

	RedisNode(String id, RedisServerSettings settings, Duration timeout, @Nullable ConnectionGuard guard) {
		this.id = id;
		this.timeout = timeout;
		this.settings = settings;
		this.failures = new ConnectionFailures(id, settings.names(), settings.tls());
		ConnectionNames names = new ConnectionNames(id, guard);
		this.tracking = new RedisTracking(id);
		this.clients = new RedisClients(settings, timeout, names);
		this.connections = new RedisConnectionManager(id, this.clients, names, this.tracking, this.failures);
		this.commands = new RedisCommands(id, timeout, this.connections, names);

	}

	@Override
	public <R> CompletionStage<R> execute(NodeCommand<R> command) {
		NodeConnection connection = this.connections.current();
		return (connection != null) ? this.commands.send(connection, command) : whenConnected(command);
	}

	/**
	 * A command that times out before the connection is open is not sent. It does so
	 * before the caller stops waiting, so that the caller learns the reason.
	 */
	private <R> CompletionStage<R> whenConnected(NodeCommand<R> command) {
		CompletableFuture<R> pending = new CompletableFuture<>();
		CompletableFuture<R> response = new CompletableFuture<>();
		pending.orTimeout(this.timeout.toMillis() * 9 / 10, TimeUnit.MILLISECONDS)
			.whenComplete((value, error) -> settle(response, value,
					(error instanceof TimeoutException) ? this.failures.timedOutConnecting(error) : error));
		this.connections.connected().whenComplete((connection, error) -> {
			if (error != null) {
				pending.completeExceptionally(error);
			}
			else if (!pending.isDone()) {
				this.commands.send(connection, command)
					.whenComplete((value, failure) -> settle(pending, value, failure));
			}
		});
		return response;
	}

	private <R> void settle(CompletableFuture<R> future, R value, @Nullable Throwable error) {
		if (error != null) {
			future.completeExceptionally(RedisErrors.translate(this.id, error));
		}
		else {
			future.complete(value);
		}
	}

	@Override
	public boolean changeCredentials(NodeConfig config) {
		return this.settings.changeCredentials(config);
	}

	@Override
	public void track(KeyTracking tracking) {
		this.tracking.setListener(tracking);
	}

	@Override
	public Object nativeOperations() {
		return this.clients.template();
	}

	@Override
	public void close() {

		this.connections.close();
		this.clients.close();
	}

	@Override
	public String toString() {
		return "RedisNode[" + this.id + "]";
	}

}
