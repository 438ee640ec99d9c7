package dev.sm.internal.storage.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.ConnectionGuard;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.ReservedKeys;
import io.lettuce.core.KillArgs;
import io.lettuce.core.cluster.api.async.RedisClusterAsyncCommands;
import org.jspecify.annotations.Nullable;

/**
 * Fencing by connection name. Outside a migration, commands do not check the pool's
 * record. So an instance that has missed a change of phase, perhaps in a long pause,
 * could still write to a key's old node. To prevent that, each connection is named after
 * its participant, and the controller has the server close those of such instances.
 */
final class ConnectionNames {

	private static final byte[] NODE = Utf8.bytes(ReservedKeys.NODE);

	/** An id that no connection has. Killing it tests the permission for CLIENT KILL. */
	private static final long UNUSED_CLIENT_ID = Long.MAX_VALUE;

	private ConnectionNames() {
	}

	/**
	 * Names a new connection, reads the pool's record, and asks the guard whether the
	 * connection may be used. The name comes first, so that the controller can find the
	 * connection if the record changes after it was read. Does nothing without a guard.
	 */
	static CompletionStage<?> admit(NodeConnection connection, @Nullable ConnectionGuard guard) {
		if (guard == null) {
			return CompletableFuture.completedFuture(null);
		}
		return connection.commands()
			.clientSetname(Utf8.bytes(guard.connectionName()))
			.thenCompose((named) -> connection.commands().hget(NODE, Utf8.bytes(guard.pool())))
			.thenCompose((record) -> guard.admit(RedisMigration.record(record)));
	}

	/** Closes the connections of a pool, except those with the given names. */
	static CompletionStage<Long> closeOthers(RedisClusterAsyncCommands<byte[], byte[]> commands,
			MigrationCommand.CloseConnections close) {
		// The first command fails if the user may not kill clients. That reveals a
		// missing permission even when there is no connection to close.
		return commands.clientKill(KillArgs.Builder.id(UNUSED_CLIENT_ID))
			.thenCompose((permitted) -> commands.clientId())
			.thenCompose((ownId) -> commands.clientList().thenApply((list) -> clientsOfSameDatabase(list, ownId)))
			.thenCompose((lines) -> {
				List<CompletableFuture<Long>> kills = new ArrayList<>();
				for (String line : lines) {
					String name = field(line, "name=");
					if (name.startsWith(close.prefix()) && !close.keep().contains(name)) {
						long id = Long.parseLong(field(line, "id="));
						kills.add(commands.clientKill(KillArgs.Builder.id(id)).toCompletableFuture());
					}
				}
				return Futures.all(kills).thenApply((all) -> (long) kills.size());
			});
	}

	/**
	 * Returns the lines of {@code CLIENT LIST} for this connection's database. Another
	 * database on the server is another node, and may belong to another application.
	 */
	private static List<String> clientsOfSameDatabase(String clients, long ownId) {
		String database = clients.lines()
			.filter((line) -> field(line, "id=").equals(Long.toString(ownId)))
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

}
