package dev.sm.internal.storage.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

import dev.sm.internal.storage.ByteArrays;
import dev.sm.internal.storage.DecimalNumbers;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.FencedOffException;
import dev.sm.storage.KeyCommand;
import dev.sm.storage.MigrationCommand.Operation;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.MigrationCommand.Step;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.StepResult;
import org.jspecify.annotations.Nullable;

/**
 * Codec for the arguments and results of {@link MigrationScripts#STEP}.
 */
final class StepCodec implements KeyCommand.KeyVisitor<StepCodec.Call, RuntimeException> {

	private static final byte[] NONE = {};

	private static final Long ONE = 1L;

	private StepCodec() {
	}

	static void encode(Step step, List<byte[]> keys, List<byte[]> arguments) {
		arguments.add(Utf8.bytes((step.place() == Place.SOURCE) ? "S" : "T"));
		for (Operation operation : step.operations()) {
			byte[] key = operation.key();
			String token = (step.place() == Place.TARGET) ? operation.token() : null;
			Fence fence = operation.command().fence();
			keys.add(key);
			keys.add((token != null) ? Utf8.bytes(ReservedKeys.STAGE + token) : markKey(key));
			keys.add((fence != null) ? Utf8.bytes(ReservedKeys.FENCE + fence.scope()) : key);
			Call call = call(operation.command());
			arguments.add(Utf8.bytes(call.name()));
			arguments.add((token != null) ? Utf8.bytes(token) : NONE);
			arguments.add(call.value());
			arguments.add(RedisCommands.millis(call.ttl()));
			arguments.add((fence != null) ? DecimalNumbers.encode(fence.epoch()) : NONE);
		}
	}

	private static Call call(NodeCommand<?> command) {
		return ((KeyCommand<?>) command).accept(new StepCodec());
	}

	@Override
	public Call get(NodeCommand.Get get) {
		return new Call("get", NONE, null, Collections::singletonList);
	}

	@Override
	public Call getWithTtl(NodeCommand.GetWithTtl get) {
		return new Call("getttl", NONE, null,
				(found) -> RedisCommands.withTtl((List<?>) Objects.requireNonNull(found)));
	}

	@Override
	public Call put(NodeCommand.Put put) {
		return new Call("put", put.entries().get(0).value(), put.ttl(), ONE::equals);
	}

	@Override
	public Call putIfAbsent(NodeCommand.PutIfAbsent put) {
		return new Call("nx", put.entry().value(), put.ttl(), ONE::equals);
	}

	@Override
	public Call delete(NodeCommand.Delete delete) {
		return new Call("del", NONE, null, Objects::requireNonNull);
	}

	@Override
	public Call increment(NodeCommand.Increment increment) {
		return new Call("inc", DecimalNumbers.encode(increment.delta()), increment.ttl(),
				(sum) -> Long.parseLong(Utf8.text((byte[]) Objects.requireNonNull(sum))));
	}

	@Override
	public Call expire(NodeCommand.Expire expire) {
		return new Call("exp", NONE, expire.ttl(), ONE::equals);
	}

	@Override
	public Call replace(NodeCommand.Replace replace) {
		return new Call("cas", replacement(replace), replace.ttl(), ONE::equals);
	}

	/**
	 * Encodes the expected and the new value in one argument: the length of the first, a
	 * sign that shows whether there is a new value, and both.
	 */
	private static byte[] replacement(NodeCommand.Replace replace) {
		byte[] value = replace.value();
		byte[] head = Utf8.bytes(replace.expected().length + ((value != null) ? "=" : "-"));
		return ByteArrays.concat(ByteArrays.concat(head, replace.expected()), (value != null) ? value : NONE);
	}

	static List<StepResult> decode(String node, Step step, List<Object> responses) {
		List<StepResult> decoded = new ArrayList<>(responses.size());
		for (int i = 0; i < responses.size(); i++) {
			decoded.add(decode(node, step.operations().get(i).command(), (List<?>) responses.get(i)));
		}
		return decoded;
	}

	private static StepResult decode(String node, NodeCommand<?> command, List<?> response) {
		long kind = (Long) Objects.requireNonNull(response.get(0));
		byte[] text = (response.size() > 1 && response.get(1) instanceof byte[] bytes) ? bytes : null;
		if (kind == MigrationScripts.REDIRECT) {
			return StepResult.redirect((text != null) ? Utf8.text(text) : null);
		}
		if (kind == MigrationScripts.FENCED) {
			return StepResult.failed(new FencedOffException(node, Objects.requireNonNull(command.fence())));
		}
		if (kind == MigrationScripts.ERROR) {
			return StepResult.failed(new NodeCommandException(
					"node '" + node + "' returned: " + Utf8.text(Objects.requireNonNull(text)), null));
		}
		return StepResult.done(call(command).response().apply((response.size() > 1) ? response.get(1) : null));
	}

	static byte[] markKey(byte[] key) {
		return ByteArrays.concat(Utf8.bytes(ReservedKeys.MOVED), key);
	}

	/**
	 * How a command is passed to the script, and how its result is read.
	 *
	 * @param response converts what the script returns into the command's response
	 */
	record Call(String name, byte[] value, @Nullable Duration ttl, Function<@Nullable Object, Object> response) {
	}

}
