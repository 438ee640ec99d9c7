package dev.sm.internal.storage.redis;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.storage.DecimalNumbers;
import dev.sm.storage.Fence;
import dev.sm.storage.ReservedKeys;
import io.lettuce.core.ScriptOutputType;

/**
 * Lua script that checks the fence and executes a command in one atomic step. The highest
 * epoch seen of a scope is stored as decimal digits under a
 * {@linkplain ReservedKeys#FENCE key of its own}, without a TTL, so that a server that
 * evicts only keys with a TTL keeps it. Numbers in scripts are doubles, which are exact
 * up to 2^53, the limit of epochs; sums are returned as text, because they may be larger.
 */
enum FencedScript {

	/** Only raises the fence. */
	RAISE(ScriptOutputType.INTEGER, "return 1"),

	/** Sets keys to values; a TTL of 0 means none. */
	PUT(ScriptOutputType.INTEGER, """
			for i = 2, #KEYS do
			  if ARGV[2] == '0' then redis.call('SET', KEYS[i], ARGV[i + 1])
			  else redis.call('SET', KEYS[i], ARGV[i + 1], 'PX', ARGV[2]) end
			end
			return 1"""),

	/** Sets a key to a value if it is absent. */
	PUT_IF_ABSENT(ScriptOutputType.INTEGER, """
			local done
			if ARGV[2] == '0' then done = redis.call('SET', KEYS[2], ARGV[3], 'NX')
			else done = redis.call('SET', KEYS[2], ARGV[3], 'NX', 'PX', ARGV[2]) end
			if done then return 1 else return 0 end"""),

	/** Removes keys. */
	DELETE(ScriptOutputType.INTEGER, """
			local existed = 0
			for i = 2, #KEYS do existed = existed + redis.call('UNLINK', KEYS[i]) end
			return existed"""),

	/** Adds to a number; a key that it creates gets the TTL, where 0 means none. */
	INCREMENT(ScriptOutputType.VALUE, """
			local absent = redis.call('EXISTS', KEYS[2]) == 0
			redis.call('INCRBY', KEYS[2], ARGV[2])
			if absent and ARGV[3] ~= '0' then redis.call('PEXPIRE', KEYS[2], ARGV[3]) end
			return redis.call('GET', KEYS[2])"""),

	/** Replaces or removes a value if it is unchanged. */
	REPLACE(ScriptOutputType.INTEGER, """
			if redis.call('GET', KEYS[2]) ~= ARGV[2] then return 0 end
			if not ARGV[3] then redis.call('UNLINK', KEYS[2])
			elseif ARGV[4] == '0' then redis.call('SET', KEYS[2], ARGV[3])
			else redis.call('SET', KEYS[2], ARGV[3], 'PX', ARGV[4]) end
			return 1"""),

	/** Sets a TTL. */
	EXPIRE(ScriptOutputType.INTEGER, """
			return redis.call('PEXPIRE', KEYS[2], ARGV[2])""");

	/** The start of the response to a command with an older epoch. */
	static final String REFUSED = "SMFENCED";

	private static final String FENCE = """
			local seen = redis.call('GET', KEYS[1])
			if seen and tonumber(seen) > tonumber(ARGV[1]) then
			  return redis.error_reply('SMFENCED a higher epoch was seen')
			end
			if seen ~= ARGV[1] then redis.call('SET', KEYS[1], ARGV[1]) end
			""";

	@SuppressWarnings("ImmutableEnumChecker") // a script never changes its array
	private final Script script;

	FencedScript(ScriptOutputType type, String effect) {
		this.script = new Script(type, FENCE + effect);
	}

	/** Runs the script. */
	<T> CompletableFuture<T> run(NodeConnection connection, Fence fence, List<byte[]> keys, List<byte[]> arguments) {
		return this.script.run(connection, prepend(fenceKey(fence), keys),
				prepend(DecimalNumbers.encode(fence.epoch()), arguments));
	}

	private static byte[] fenceKey(Fence fence) {
		return (ReservedKeys.FENCE + fence.scope()).getBytes(StandardCharsets.UTF_8);
	}

	private static byte[][] prepend(byte[] first, List<byte[]> rest) {
		byte[][] all = new byte[rest.size() + 1][];
		all[0] = first;
		for (int i = 0; i < rest.size(); i++) {
			all[i + 1] = rest.get(i);
		}
		return all;
	}

}
