package dev.sm.internal.storage.redis;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.ReservedKeys;
import io.lettuce.core.KillArgs;
import io.lettuce.core.cluster.api.async.RedisClusterAsyncCommands;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Names of a node's connections, with which the server can close those of participants
 * that have missed a change of phase. Connections for native operations have a longer
 * name, so that they can be closed separately.
 */
final class ConnectionNames {

	private static final Logger logger = LoggerFactory.getLogger(ConnectionNames.class);

	private static final String NATIVE = ":native";

	private static final byte[] NODE = ReservedKeys.NODE.getBytes(StandardCharsets.UTF_8);

	/** The id of no connection, used to test whether the server permits closing one. */
	private static final long UNUSED_CLIENT_ID = Long.MAX_VALUE;

	private final String node;

	private final @Nullable ConnectionGuard guard;

	private volatile boolean warned;

	/** Connects native operations again; {@code null} before they are used. */
	private volatile @Nullable Runnable nativeConnector;

	ConnectionNames(String node, @Nullable ConnectionGuard guard) {
		this.node = node;
		this.guard = guard;
	}

	/**
	 * Returns the name of connections for native operations, or {@code null} for none. It
	 * differs between nodes, which may be databases of one server.
	 */
	@Nullable String ofNative() {
		return (this.guard != null) ? this.guard.connectionName() + NATIVE + Integer.toHexString(this.node.hashCode())
				: null;
	}

	/**
	 * Names a new connection, reads the record and asks the guard whether the connection
	 * may be used.
	 * @param connection the connection, which is closed if the guard rejects it
	 */
	CompletionStage<NodeConnection> admit(NodeConnection connection) {
		if (this.guard == null || connection.cluster() != null) {
			return CompletableFuture.completedFuture(connection);
		}
		return connection.commands()
			.clientSetname(bytes(this.guard.connectionName()))
			.handle((named, error) -> error)
			.thenCompose((error) -> (error == null) ? admitNamed(connection.commands()) : continueUnguarded(error))
			.handle((admitted, error) -> {
				if (error == null) {
					return CompletableFuture.completedFuture(connection);
				}
				connection.close();
				return CompletableFuture.<NodeConnection>failedFuture(Futures.unwrap(error));
			})
			.thenCompose((settled) -> settled);
	}

	/** Asks the guard for a connection that has its name already. */
	CompletionStage<Void> admitNamed(RedisClusterAsyncCommands<byte[], byte[]> commands) {
		if (this.guard == null) {
			return CompletableFuture.completedFuture(null);
		}
		ConnectionGuard guard = this.guard;
		return commands.hget(NODE, bytes(guard.pool()))
			.handle((record, error) -> (error == null) ? guard.admit(RedisMigration.record(record))
					: continueUnguarded(error))
			.thenCompose((admitted) -> admitted);
	}

	/**
	 * Continues without a guard if the server does not grant the necessary permissions.
	 * It then rejects migrations too, which check the same permissions before they start.
	 */
	private CompletionStage<Void> continueUnguarded(Throwable error) {
		if (!StaleConnectionKiller.refused(error)) {
			return CompletableFuture.failedFuture(Futures.unwrap(error));
		}
		if (!this.warned) {
			this.warned = true;
			logger.warn(
					"Node '{}' returned '{}': its pool cannot migrate. Give the Redis user permission for CLIENT"
							+ " SETNAME, CLIENT LIST, CLIENT KILL and the key 'sm:node'",
					this.node, Futures.unwrap(error).getMessage());
		}
		return CompletableFuture.completedFuture(null);
	}

	/** Closes the connections of a pool, except those with the given names. */
	CompletionStage<Long> closeOthers(RedisClusterAsyncCommands<byte[], byte[]> commands,
			MigrationCommand.CloseConnections close) {
		return kill(commands, (name) -> name.startsWith(close.prefix()) && !close.keep().contains(shared(name)));
	}

	/** The name of the connection that all commands share, beside that of native ones. */
	private static String shared(String name) {
		int end = name.lastIndexOf(NATIVE);
		return (end < 0) ? name : name.substring(0, end);
	}

	/**
	 * Waits for the commands that were sent on this connection, and replaces those for
	 * native operations, whose abandoned commands may still be on their way.
	 */
	CompletionStage<?> drain(RedisClusterAsyncCommands<byte[], byte[]> commands) {
		String own = ofNative();
		Runnable connector = this.nativeConnector;
		if (own == null || connector == null) {
			return commands.ping();
		}
		return kill(commands, own::equals)
			.thenCompose((ended) -> CompletableFuture.runAsync(connector, SharedClientResources.connecting())
				.handle((connected, failure) -> ended));
	}

	/** Native operations are used from now on, and connect like this. */
	void onNativeUse(Runnable connector) {
		this.nativeConnector = connector;
	}

	private static CompletionStage<Long> kill(RedisClusterAsyncCommands<byte[], byte[]> commands,
			Predicate<String> condition) {
		// Fails without the permission even if no connection matches.
		return commands.clientKill(KillArgs.Builder.id(UNUSED_CLIENT_ID))
			.thenCompose((permitted) -> commands.clientId())
			.thenCompose((own) -> commands.clientList().thenApply((list) -> sameDatabase(list, own)))
			.thenCompose((lines) -> {
				List<CompletableFuture<Long>> kills = new ArrayList<>();
				for (String line : lines) {
					if (condition.test(field(line, "name="))) {
						long id = Long.parseLong(field(line, "id="));
						kills.add(commands.clientKill(KillArgs.Builder.id(id)).toCompletableFuture());
					}
				}
				return CompletableFuture.allOf(kills.toArray(CompletableFuture<?>[]::new))
					.thenApply((all) -> (long) kills.size());
			});
	}

	/** Another database of the server is another node, perhaps of another application. */
	private static List<String> sameDatabase(String clients, long own) {
		String database = clients.lines()
			.filter((line) -> field(line, "id=").equals(Long.toString(own)))
			.map((line) -> field(line, "db="))
			.findAny()
			.orElseThrow();
		return clients.lines().filter((line) -> field(line, "db=").equals(database)).toList();
	}

	private static String field(String line, String name) {
		for (String part : line.split(" ", -1)) {
			if (part.startsWith(name)) {
				return part.substring(name.length()).trim();
			}
		}
		return "";
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

}
