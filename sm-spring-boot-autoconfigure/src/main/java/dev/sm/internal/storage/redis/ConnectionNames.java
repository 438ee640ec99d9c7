package dev.sm.internal.storage.redis;

import java.nio.charset.StandardCharsets;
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
 * Names of a node's connections, with which the server can close those of participants
 * that have missed a change of phase.
 */
final class ConnectionNames {

	private static final byte[] NODE = ReservedKeys.NODE.getBytes(StandardCharsets.UTF_8);

	/** The id of no connection, used to test whether the server permits closing one. */
	private static final long UNUSED_CLIENT_ID = Long.MAX_VALUE;

	private ConnectionNames() {
	}

	/**
	 * Names a new connection, reads the record and asks the guard, if there is one,
	 * whether the connection may be used.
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
		// Fails without the permission even if no connection matches.
		return commands.clientKill(KillArgs.Builder.id(UNUSED_CLIENT_ID))
			.thenCompose((permitted) -> commands.clientId())
			.thenCompose((own) -> commands.clientList().thenApply((list) -> sameDatabase(list, own)))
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

}
