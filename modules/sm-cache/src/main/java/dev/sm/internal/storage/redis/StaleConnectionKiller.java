package dev.sm.internal.storage.redis;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.lettuce.core.KillArgs;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.cluster.api.async.RedisClusterAsyncCommands;

/**
 * Protection against late commands: a node's new connection is only used after the server
 * has closed the previous one.
 * <p>
 * An abandoned command may still be on its way: in the socket of a server that hangs, or
 * in a packet that is sent again. The server could execute it after commands of a newer
 * connection, so that an old value replaces a newer, acknowledged one. A fence does not
 * help, because both have the same owner. Closing a connection on the client does not
 * revoke what was sent. So each connection requests its id, and the next one to that
 * server kills it before any other command. Commands that the server has executed by then
 * precede all later ones, and all others are dropped.
 * <p>
 * Connection ids are stored with the run id of the server. After a restart, the same id
 * could belong to another client. Commands that a server had not read are lost with it.
 */
final class StaleConnectionKiller {

	private static final Pattern RUN_ID = Pattern.compile("(?m)^run_id:(\\w+)");

	/**
	 * The maximum number of remembered server runs, sufficient for all servers that
	 * sentinels may choose.
	 */
	private static final int MAX_RUNS = 16;

	/**
	 * The id of the last connection for each run id. Older connections need not be
	 * remembered, because each was killed before its successor was used.
	 */
	private final Map<String, Long> lastClientIds = Collections.synchronizedMap(new LinkedHashMap<>(16, 0.75f, true) {

		@Override
		protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
			return size() > MAX_RUNS;
		}

	});

	/**
	 * Closes the previous connection. This takes one round trip for a first connection,
	 * and two for a later one.
	 * @param next the new connection, not used yet
	 */
	CompletionStage<Long> killPrevious(NodeConnection next) {
		RedisClusterAsyncCommands<byte[], byte[]> commands = next.commands();
		CompletionStage<String> server = commands.info("server");
		return next.id()
			.thenCombine(server, (id, info) -> killPrevious(commands, runId(info), id))
			.thenCompose(Function.identity());
	}

	private CompletionStage<Long> killPrevious(RedisClusterAsyncCommands<byte[], byte[]> commands, String runId,
			long id) {
		Long previous = this.lastClientIds.get(runId);
		if (previous == null) {
			this.lastClientIds.put(runId, id);
			return CompletableFuture.completedFuture(0L);
		}
		return commands.clientKill(KillArgs.Builder.id(previous)).whenComplete((killed, error) -> {
			if (error == null || RedisErrors.isPermanentRefusal(error)) {
				this.lastClientIds.put(runId, id);
			}
		});
	}

	private static String runId(String info) {
		Matcher matcher = RUN_ID.matcher(info);
		if (!matcher.find()) {
			throw new RedisCommandExecutionException("INFO without a run_id");
		}
		return matcher.group(1);
	}

}
