package dev.sm.internal.storage.redis;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

import dev.sm.internal.storage.DecimalNumbers;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.FencedOffException;
import dev.sm.storage.ReservedKeys;
import io.lettuce.core.ScriptOutputType;
import org.jspecify.annotations.Nullable;

/**
 * Lua scripts that check a command's fence, if it has one, and execute the command in the
 * same atomic step. The highest epoch of each scope is stored under a
 * {@linkplain ReservedKeys#FENCE key of its own}. That key has no TTL, so a server that
 * evicts only keys with a TTL keeps it.
 * <p>
 * Numbers in Lua are doubles, which are exact up to 2^53. Epochs stay within that limit,
 * but sums may exceed it, and so are returned as text. A TTL of 0 means no expiry.
 */
@SuppressWarnings("ImmutableEnumChecker") // a script never changes its array
enum KeyScript {

	RAISE_FENCE(ScriptOutputType.INTEGER, "return 1"),

	GET_WITH_TTL(ScriptOutputType.MULTI, "return {redis.call('GET', KEYS[1]), redis.call('PTTL', KEYS[1])}"),

	/** Takes the TTL, and a value for each key. */
	PUT(ScriptOutputType.INTEGER, """
			for i = 1, #KEYS do
			  if ARGV[1] == '0' then redis.call('SET', KEYS[i], ARGV[i + 1])
			  else redis.call('SET', KEYS[i], ARGV[i + 1], 'PX', ARGV[1]) end
			end
			return 1"""),

	/** Takes the TTL and the value. */
	PUT_IF_ABSENT(ScriptOutputType.INTEGER, """
			local done
			if ARGV[1] == '0' then done = redis.call('SET', KEYS[1], ARGV[2], 'NX')
			else done = redis.call('SET', KEYS[1], ARGV[2], 'NX', 'PX', ARGV[1]) end
			if done then return 1 else return 0 end"""),

	DELETE(ScriptOutputType.INTEGER, """
			local existed = 0
			for i = 1, #KEYS do existed = existed + redis.call('UNLINK', KEYS[i]) end
			return existed"""),

	/** Takes the number to add, and the TTL for a key that it creates. */
	INCREMENT(ScriptOutputType.VALUE, """
			local absent = redis.call('EXISTS', KEYS[1]) == 0
			redis.call('INCRBY', KEYS[1], ARGV[1])
			if absent and ARGV[2] ~= '0' then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
			return redis.call('GET', KEYS[1])"""),

	/**
	 * Takes the expected value, the new value and its TTL. Without the last two, it
	 * removes the key.
	 */
	REPLACE(ScriptOutputType.INTEGER, """
			if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
			if not ARGV[2] then redis.call('UNLINK', KEYS[1])
			elseif ARGV[3] == '0' then redis.call('SET', KEYS[1], ARGV[2])
			else redis.call('SET', KEYS[1], ARGV[2], 'PX', ARGV[3]) end
			return 1"""),

	EXPIRE(ScriptOutputType.INTEGER, "return redis.call('PEXPIRE', KEYS[1], ARGV[1])");

	/**
	 * The check that precedes a fenced script. It removes its own key and argument from
	 * the ends of the lists, so the rest of the script is the same with and without it.
	 */
	private static final String FENCE = """
			local fence, epoch = table.remove(KEYS), table.remove(ARGV)
			local seen = redis.call('GET', fence)
			if seen and tonumber(seen) > tonumber(epoch) then
			  return redis.error_reply('SMFENCED a higher epoch was seen')
			end
			if seen ~= epoch then redis.call('SET', fence, epoch) end
			""";

	private final Script plain;

	private final Script fenced;

	KeyScript(ScriptOutputType type, String effect) {
		this.plain = new Script(type, effect);
		this.fenced = new Script(type, FENCE + effect);
	}

	<T> CompletionStage<T> run(String node, NodeConnection connection, @Nullable Fence fence, List<byte[]> keys,
			List<byte[]> arguments) {
		if (fence == null) {
			return this.plain.run(connection, keys.toArray(byte[][]::new), arguments.toArray(byte[][]::new));
		}
		return Script.mapRefusal(
				this.fenced.<T>run(connection, append(keys, Utf8.bytes(ReservedKeys.FENCE + fence.scope())),
						append(arguments, DecimalNumbers.encode(fence.epoch()))),
				"SMFENCED", (reason) -> new FencedOffException(node, fence));
	}

	private static byte[][] append(List<byte[]> first, byte[] last) {
		return Stream.concat(first.stream(), Stream.<byte[]>of(last)).toArray(byte[][]::new);
	}

}
