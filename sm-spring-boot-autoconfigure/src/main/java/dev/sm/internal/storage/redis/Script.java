package dev.sm.internal.storage.redis;

import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.concurrent.Futures;
import io.lettuce.core.RedisNoScriptException;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.codec.Base16;

/**
 * Lua script that is sent by its digest; the server only receives the text if it does not
 * know the script yet.
 */
final class Script {

	/**
	 * Adds {@code ARGV[1]} to {@code KEYS[1]}; a key that it creates gets a TTL of {@code
	 * ARGV[2]} milliseconds. Sums are returned as text, because numbers in scripts are
	 * doubles, which are only exact up to 2^53.
	 */
	static final Script INCREMENT = new Script(ScriptOutputType.VALUE, """
			local absent = redis.call('EXISTS', KEYS[1]) == 0
			redis.call('INCRBY', KEYS[1], ARGV[1])
			if absent then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end
			return redis.call('GET', KEYS[1])""");

	/**
	 * Replaces {@code ARGV[1]} by {@code ARGV[2]}, with a TTL of {@code ARGV[3]}
	 * milliseconds; without {@code ARGV[2]}, removes the key.
	 */
	static final Script REPLACE = new Script(ScriptOutputType.INTEGER, """
			if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
			if not ARGV[2] then redis.call('UNLINK', KEYS[1])
			elseif ARGV[3] == '0' then redis.call('SET', KEYS[1], ARGV[2])
			else redis.call('SET', KEYS[1], ARGV[2], 'PX', ARGV[3]) end
			return 1""");

	/** Returns a value and its remaining TTL in milliseconds. */
	static final Script GET_WITH_TTL = new Script(ScriptOutputType.MULTI,
			"return {redis.call('GET', KEYS[1]), redis.call('PTTL', KEYS[1])}");

	private final ScriptOutputType type;

	private final byte[] text;

	private final String digest;

	Script(ScriptOutputType type, String text) {
		this.type = type;
		this.text = text.getBytes(StandardCharsets.UTF_8);
		this.digest = Base16.digest(this.text);
	}

	/** Runs the script. */
	<T> CompletableFuture<T> run(NodeConnection connection, byte[][] keys, byte[][] arguments) {
		CompletableFuture<T> first = connection.commands()
			.<T>evalsha(this.digest, this.type, keys, arguments)
			.toCompletableFuture();
		return first.exceptionallyCompose((error) -> {
			if (Futures.unwrap(error) instanceof RedisNoScriptException) {
				return connection.commands().eval(this.text, this.type, keys, arguments);
			}
			return CompletableFuture.failedFuture(error);
		});
	}

}
