package dev.sm.internal.storage.redis;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.TimeoutScheduler;
import dev.sm.internal.storage.DecimalNumbers;
import dev.sm.internal.storage.NodeErrors;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyValue;
import dev.sm.storage.MigrationCommand;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeException;
import dev.sm.storage.TimeToLive;
import dev.sm.storage.ValueWithTtl;
import io.lettuce.core.RedisException;
import io.lettuce.core.SetArgs;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.output.ValueListOutput;
import io.lettuce.core.output.ValueOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * Translates the commands of a node into Redis commands, and sends them on one
 * connection. A command normally takes one round trip. One that has a fence, or that
 * Redis lacks, runs as a {@link KeyScript}.
 */
final class RedisCommands implements NodeCommand.Visitor<CompletionStage<?>, RuntimeException> {

	private static final byte[] NO_TTL = DecimalNumbers.encode(0);

	private final String node;

	private final Duration timeout;

	private final NodeConnection connection;

	RedisCommands(String node, Duration timeout, NodeConnection connection) {
		this.node = node;
		this.timeout = timeout;
		this.connection = connection;
	}

	/**
	 * Sends a command. If Lettuce rejects it by throwing an exception, the returned stage
	 * fails instead.
	 */
	@SuppressWarnings("unchecked")
	<R> CompletionStage<R> send(NodeCommand<R> command) {
		try {
			if (command.fence() != null) {
				refuseCluster("fenced writes");
			}
			return (CompletionStage<R>) command.accept(this);
		}
		catch (RedisException | NodeException ex) {
			return CompletableFuture.failedFuture(RedisErrors.translate(this.node, ex));
		}
	}

	private void refuseCluster(String feature) {
		if (this.connection.cluster() != null) {
			throw new NodeCommandException("node '" + this.node + "' is a Redis Cluster, which does not support "
					+ feature + ". Use servers without cluster mode as nodes instead", null);
		}
	}

	@Override
	public CompletionStage<?> migration(MigrationCommand<?> command) {
		refuseCluster("migrations");
		return command.accept(new RedisMigration(this.node, this.connection, this));
	}

	@Override
	public CompletionStage<?> resp(NodeCommand.Resp resp) {
		return reply(RespCommands.send(this.node, this.connection, resp), Function.identity());
	}

	@Override
	public CompletionStage<?> ping(NodeCommand.Ping ping) {
		return reply(this.connection.commands().ping(), (pong) -> true);
	}

	@Override
	public CompletionStage<?> raiseFence(NodeCommand.RaiseFence raise) {
		return run(KeyScript.RAISE_FENCE, raise, List.of(), RedisCommands::isOne);
	}

	@Override
	public CompletionStage<?> multiGetWithTtl(NodeCommand.MultiGetWithTtl get) {
		return reply(GetWithTtlPipeline.send(this.connection, get.keys()), Function.identity());
	}

	@Override
	public CompletionStage<?> getWithTtl(NodeCommand.GetWithTtl get) {
		return run(KeyScript.GET_WITH_TTL, get, List.of(), RedisCommands::withTtl);
	}

	@Override
	public CompletionStage<?> putIfAbsent(NodeCommand.PutIfAbsent put) {
		KeyValue entry = put.entry();
		return (put.fence() != null)
				? run(KeyScript.PUT_IF_ABSENT, put, List.of(millis(put.ttl()), entry.value()), RedisCommands::isOne)
				: reply(this.connection.commands().set(entry.key(), entry.value(), arguments(put.ttl()).nx()),
						"OK"::equals);
	}

	@Override
	public CompletionStage<?> delete(NodeCommand.Delete delete) {
		return (delete.fence() != null) ? run(KeyScript.DELETE, delete, List.of(), Function.<Long>identity())
				: reply(this.connection.commands().unlink(delete.keys().toArray(byte[][]::new)), Function.identity());
	}

	@Override
	public CompletionStage<?> expire(NodeCommand.Expire expire) {
		return (expire.fence() != null)
				? run(KeyScript.EXPIRE, expire, List.of(millis(expire.ttl())), RedisCommands::isOne)
				: reply(this.connection.commands().pexpire(expire.key(), TimeToLive.toMillis(expire.ttl())),
						Function.identity());
	}

	@Override
	public CompletionStage<?> increment(NodeCommand.Increment increment) {
		if (increment.fence() == null && increment.ttl() == null) {
			return reply(this.connection.commands().incrby(increment.key(), increment.delta()), Function.identity());
		}
		return run(KeyScript.INCREMENT, increment,
				List.of(DecimalNumbers.encode(increment.delta()), millis(increment.ttl())), RedisCommands::number);
	}

	@Override
	public CompletionStage<?> replace(NodeCommand.Replace replace) {
		byte[] value = replace.value();
		List<byte[]> arguments = (value != null) ? List.of(replace.expected(), value, millis(replace.ttl()))
				: List.of(replace.expected());
		return run(KeyScript.REPLACE, replace, arguments, RedisCommands::isOne);
	}

	@Override
	public CompletionStage<?> put(NodeCommand.Put put) {
		if (put.fence() == null) {
			return reply(set(put.entries(), put.ttl()), (done) -> true);
		}
		List<byte[]> arguments = new ArrayList<>(List.of(millis(put.ttl())));
		put.entries().forEach((entry) -> arguments.add(entry.value()));
		return run(KeyScript.PUT, put, arguments, RedisCommands::isOne);
	}

	@Override
	public CompletionStage<?> get(NodeCommand.Get get) {
		List<byte[]> keys = get.keys();
		if (this.connection.cluster() == null) {
			CommandArgs<byte[], byte[]> arguments = new CommandArgs<>(ByteArrayCodec.INSTANCE).addKeys(keys);
			return (keys.size() == 1)
					? sendRead(CommandType.GET, new ValueOutput<>(ByteArrayCodec.INSTANCE), arguments,
							Collections::singletonList)
					: sendRead(CommandType.MGET, new ValueListOutput<>(ByteArrayCodec.INSTANCE), arguments,
							(found) -> requireSize(keys.size(), found));
		}
		if (keys.size() == 1) {
			return reply(this.connection.commands().get(keys.get(0)), Collections::singletonList);
		}
		return reply(this.connection.commands().mget(keys.toArray(byte[][]::new)), (found) -> {
			List<byte @Nullable []> values = new ArrayList<>(found.size());
			found.forEach((entry) -> values.add(entry.getValueOrElse(null)));
			return values;
		});
	}

	private static List<byte @Nullable []> requireSize(int keys, List<byte @Nullable []> found) {
		Assert.state(found.size() == keys, () -> "there must be " + keys + " values (were " + found.size() + ")");
		return found;
	}

	private <T extends @Nullable Object, R> CompletionStage<R> sendRead(CommandType type,
			CommandOutput<byte[], byte[], T> output, CommandArgs<byte[], byte[]> arguments, Function<T, R> mapper) {
		TimeoutScheduler deadlines = SharedClientResources.deadlines();
		ReadCommand<T, R> call = new ReadCommand<>(this.node, new Command<>(type, output, arguments), mapper,
				deadlines.nowNanos() + this.timeout.toNanos());
		deadlines.add(call);
		this.connection.lettuce().dispatch(call);
		return call;
	}

	private CompletionStage<?> set(List<KeyValue> entries, @Nullable Duration ttl) {
		if (entries.size() == 1) {
			return this.connection.commands().set(entries.get(0).key(), entries.get(0).value(), arguments(ttl));
		}
		if (ttl == null) {
			// The map compares keys by content, so the last entry for a key wins.
			Map<byte[], byte[]> values = new TreeMap<>(Arrays::compareUnsigned);
			entries.forEach((entry) -> values.put(entry.key(), entry.value()));
			return this.connection.commands().mset(values);
		}
		return putEach(entries, TimeToLive.toMillis(ttl));
	}

	/**
	 * Sends one {@code SET} for each key in a pipeline, because {@code MSET} takes no
	 * TTL.
	 */
	private CompletionStage<?> putEach(List<KeyValue> entries, long millis) {
		List<AsyncCommand<byte[], byte[], String>> commands = new ArrayList<>(entries.size());
		for (KeyValue entry : entries) {
			CommandArgs<byte[], byte[]> arguments = new CommandArgs<>(ByteArrayCodec.INSTANCE).addKey(entry.key())
				.addValue(entry.value())
				.add("PX")
				.add(millis);
			commands.add(new AsyncCommand<>(
					new Command<>(CommandType.SET, new StatusOutput<>(ByteArrayCodec.INSTANCE), arguments)));
		}
		this.connection.lettuce().dispatch(commands);
		return Futures.all(commands);
	}

	static ValueWithTtl withTtl(List<?> response) {
		byte[] value = (byte[]) response.get(0);
		long remainingMillis = (Long) Objects.requireNonNull(response.get(1));
		if (value == null) {
			return ValueWithTtl.ABSENT;
		}
		return new ValueWithTtl(value, (remainingMillis < 0) ? KeyCopy.NEVER : Math.max(1, remainingMillis));
	}

	@Override
	public CompletionStage<?> scan(NodeCommand.Scan scan) {
		if (!RedisScan.isValidCursor(this.connection, scan.cursor())) {
			return CompletableFuture.failedFuture(NodeErrors.unknownCursor(this.node, scan.cursor(), null));
		}
		return reply(RedisScan.page(this.connection, scan), Function.identity());
	}

	private <T, R> CompletionStage<R> run(KeyScript script, NodeCommand<?> command, List<byte[]> arguments,
			Function<T, R> mapper) {
		return timed(script.<T>run(this.node, this.connection, command.fence(), command.keys(), arguments), mapper);
	}

	/**
	 * Applies the node's timeout to a whole operation. Lettuce only limits each round
	 * trip, and a script or a scan may need several.
	 */
	<T extends @Nullable Object, R> CompletionStage<R> timed(CompletionStage<T> response, Function<T, R> mapper) {
		return reply(response.toCompletableFuture().copy().orTimeout(this.timeout.toMillis(), TimeUnit.MILLISECONDS),
				mapper);
	}

	private <T extends @Nullable Object, R> CompletionStage<R> reply(CompletionStage<T> response,
			Function<T, R> mapper) {
		ResponseFuture<T, R> reply = new ResponseFuture<>(this.node, mapper);
		response.whenComplete(reply);
		return reply;
	}

	private static SetArgs arguments(@Nullable Duration ttl) {
		return (ttl != null) ? SetArgs.Builder.px(TimeToLive.toMillis(ttl)) : new SetArgs();
	}

	static byte[] millis(@Nullable Duration ttl) {
		return (ttl != null) ? DecimalNumbers.encode(TimeToLive.toMillis(ttl)) : NO_TTL;
	}

	private static boolean isOne(Long response) {
		return response == 1;
	}

	private static long number(byte[] digits) {
		return Long.parseLong(new String(digits, StandardCharsets.US_ASCII));
	}

}
