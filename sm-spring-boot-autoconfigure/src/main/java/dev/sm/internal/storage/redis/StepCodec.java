package dev.sm.internal.storage.redis;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;

import dev.sm.internal.storage.ByteArrays;
import dev.sm.internal.storage.DecimalNumbers;
import dev.sm.storage.Fence;
import dev.sm.storage.FencedOffException;
import dev.sm.storage.MigrationCommand.Operation;
import dev.sm.storage.MigrationCommand.Place;
import dev.sm.storage.MigrationCommand.Step;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.ReservedKeys;
import dev.sm.storage.StepResult;
import dev.sm.storage.TimeToLive;
import org.jspecify.annotations.Nullable;

/**
 * Codec for the arguments and results of {@link MigrationScripts#STEP}.
 */
final class StepCodec {

	private static final byte[] NONE = {};

	private StepCodec() {
	}

	static void encode(Step step, List<byte[]> keys, List<byte[]> arguments) {
		arguments.add(bytes((step.place() == Place.SOURCE) ? "S" : "T"));
		for (Operation operation : step.operations()) {
			byte[] key = operation.key();
			String token = (step.place() == Place.TARGET) ? operation.token() : null;
			Fence fence = operation.command().fence();
			keys.add(key);
			keys.add((token != null) ? bytes(ReservedKeys.STAGE + token) : moved(key));
			keys.add((fence != null) ? bytes(ReservedKeys.FENCE + fence.scope()) : key);
			encode(operation.command(), arguments, (token != null) ? bytes(token) : NONE);
			arguments.add((fence != null) ? DecimalNumbers.encode(fence.epoch()) : NONE);
		}
	}

	private static void encode(NodeCommand<?> command, List<byte[]> arguments, byte[] token) {
		if (command instanceof NodeCommand.Put put) {
			add(arguments, "put", token, put.entries().get(0).value(), put.ttl());
		}
		else if (command instanceof NodeCommand.PutIfAbsent put) {
			add(arguments, "nx", token, put.entry().value(), put.ttl());
		}
		else if (command instanceof NodeCommand.Delete) {
			add(arguments, "del", token, NONE, null);
		}
		else if (command instanceof NodeCommand.Increment increment) {
			add(arguments, "inc", token, DecimalNumbers.encode(increment.delta()), increment.ttl());
		}
		else if (command instanceof NodeCommand.Expire expire) {
			add(arguments, "exp", token, NONE, expire.ttl());
		}
		else if (command instanceof NodeCommand.Replace replace) {
			add(arguments, "cas", token, replacement(replace), replace.ttl());
		}
		else if (command instanceof NodeCommand.GetWithTtl) {
			add(arguments, "getttl", token, NONE, null);
		}
		else {
			add(arguments, "get", token, NONE, null);
		}
	}

	/**
	 * Encodes the expected and the new value in one argument: the length of the first, a
	 * sign that shows whether there is a new value, and both.
	 */
	private static byte[] replacement(NodeCommand.Replace replace) {
		byte[] value = replace.value();
		byte[] head = bytes(replace.expected().length + ((value != null) ? "=" : "-"));
		ByteBuffer all = ByteBuffer
			.allocate(head.length + replace.expected().length + ((value != null) ? value.length : 0));
		all.put(head).put(replace.expected());
		if (value != null) {
			all.put(value);
		}
		return all.array();
	}

	private static void add(List<byte[]> arguments, String operation, byte[] token, byte[] value,
			@Nullable Duration ttl) {
		arguments.add(bytes(operation));
		arguments.add(token);
		arguments.add(value);
		arguments.add(DecimalNumbers.encode((ttl != null) ? TimeToLive.toMillis(ttl) : 0));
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
			return StepResult.redirect((text != null) ? text(text) : null);
		}
		if (kind == MigrationScripts.FENCED) {
			return StepResult.failed(new FencedOffException(node, Objects.requireNonNull(command.fence())));
		}
		if (kind == MigrationScripts.ERROR) {
			return StepResult.failed(new NodeCommandException(
					"node '" + node + "' returned: " + text(Objects.requireNonNull(text)), null));
		}
		if (command instanceof NodeCommand.Get) {
			return StepResult.done(Collections.singletonList(text));
		}
		if (command instanceof NodeCommand.Increment) {
			return StepResult.done(Long.parseLong(text(Objects.requireNonNull(text))));
		}
		if (command instanceof NodeCommand.GetWithTtl) {
			return StepResult.done(RedisCommands.withTtl((List<?>) Objects.requireNonNull(response.get(1))));
		}
		Long number = (Long) Objects.requireNonNull(response.get(1));
		return StepResult.done((command instanceof NodeCommand.Delete) ? number : (Object) (number == 1));
	}

	static byte[] moved(byte[] key) {
		return ByteArrays.concat(bytes(ReservedKeys.MOVED), key);
	}

	static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	static String text(byte[] bytes) {
		return new String(bytes, StandardCharsets.UTF_8);
	}

}
