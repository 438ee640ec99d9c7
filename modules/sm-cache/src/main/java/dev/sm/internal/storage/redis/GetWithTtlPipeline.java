package dev.sm.internal.storage.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;

import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.KeyCopy;
import dev.sm.storage.ValueWithTtl;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.output.IntegerOutput;
import io.lettuce.core.output.ValueListOutput;
import io.lettuce.core.output.ValueOutput;
import io.lettuce.core.protocol.AsyncCommand;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.protocol.RedisCommand;
import org.jspecify.annotations.Nullable;

/**
 * Reads values and their remaining TTLs in one pipeline, for the near cache. The TTL is
 * requested first, and the server tracks the key from then on. So if the key changes
 * between the two reads, the server reports that as well.
 */
final class GetWithTtlPipeline {

	private GetWithTtlPipeline() {
	}

	static CompletionStage<List<ValueWithTtl>> send(NodeConnection connection, List<byte[]> keys) {
		List<RedisCommand<byte[], byte[], ?>> commands = new ArrayList<>(keys.size() + 1);
		List<AsyncCommand<byte[], byte[], Long>> ttlsMillis = new ArrayList<>(keys.size());
		for (byte[] key : keys) {
			AsyncCommand<byte[], byte[], Long> ttlMillis = new AsyncCommand<>(new Command<>(CommandType.PTTL,
					new IntegerOutput<>(ByteArrayCodec.INSTANCE), arguments().addKey(key)));
			ttlsMillis.add(ttlMillis);
			commands.add(ttlMillis);
		}
		if (keys.size() == 1) {
			AsyncCommand<byte[], byte[], byte[]> value = new AsyncCommand<>(new Command<>(CommandType.GET,
					new ValueOutput<>(ByteArrayCodec.INSTANCE), arguments().addKey(keys.get(0))));
			commands.add(value);
			connection.lettuce().dispatch(commands);
			return value.thenCombine(ttlsMillis.get(0), (found, ttlMillis) -> List.of(withTtl(found, ttlMillis)));
		}
		AsyncCommand<byte[], byte[], List<byte[]>> values = new AsyncCommand<>(new Command<>(CommandType.MGET,
				new ValueListOutput<>(ByteArrayCodec.INSTANCE), arguments().addKeys(keys)));
		commands.add(values);
		connection.lettuce().dispatch(commands);
		return values.thenCombine(Futures.all(ttlsMillis), (found, all) -> response(found, ttlsMillis));
	}

	private static CommandArgs<byte[], byte[]> arguments() {
		return new CommandArgs<>(ByteArrayCodec.INSTANCE);
	}

	private static List<ValueWithTtl> response(List<byte @Nullable []> found,
			List<AsyncCommand<byte[], byte[], Long>> ttlsMillis) {
		List<ValueWithTtl> all = new ArrayList<>(ttlsMillis.size());
		for (int i = 0; i < ttlsMillis.size(); i++) {
			all.add(withTtl(found.get(i), ttlsMillis.get(i).join()));
		}
		return all;
	}

	private static ValueWithTtl withTtl(byte @Nullable [] value, long remainingMillis) {
		if (value == null) {
			return ValueWithTtl.ABSENT;
		}
		return new ValueWithTtl(value, (remainingMillis == -1) ? KeyCopy.NEVER : Math.max(0, remainingMillis));
	}

}
