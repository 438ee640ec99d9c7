package dev.sm.internal.storage.redis;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeException;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisNoScriptException;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.codec.Base16;

/**
 * Lua script that is sent by its digest; the server only receives the text if it does not
 * know the script yet.
 */
final class Script {

	private final ScriptOutputType type;

	private final byte[] text;

	private final String digest;

	Script(ScriptOutputType type, String text) {
		this.type = type;
		this.text = Utf8.bytes(text);
		this.digest = Base16.digest(this.text);
	}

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

	/**
	 * Translates the error with which a script refuses to run into an exception of sm.
	 * @param code the first word of that error
	 * @param refusal receives the rest of it
	 */
	static <T> CompletionStage<T> mapRefusal(CompletionStage<T> response, String code,
			Function<String, NodeException> refusal) {
		return response.exceptionallyCompose((error) -> {
			Throwable cause = Futures.unwrap(error);
			String reply = (cause instanceof RedisCommandExecutionException) ? String.valueOf(cause.getMessage()) : "";
			return CompletableFuture
				.failedFuture(reply.startsWith(code) ? refusal.apply(reply.substring(code.length()).trim()) : cause);
		});
	}

}
