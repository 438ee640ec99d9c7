package dev.sm.internal.storage.redis;

import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeException;
import dev.sm.storage.NodeFullException;
import dev.sm.storage.NodeUnavailableException;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisCommandTimeoutException;
import io.lettuce.core.internal.ExceptionFactory;

/**
 * Translator of errors from Redis and its client into the exceptions of nodes. Messages
 * from Redis contain no credentials; those of the client are only used as causes.
 */
final class RedisErrors {

	private static final Pattern READ_ONLY = Pattern.compile("READONLY (You can't write|Can not run script)");

	/**
	 * Matches the errors of a server that is temporarily unavailable: the command was not
	 * executed, and a retry may succeed. Error codes that a script might also use match
	 * only if the server's standard message follows them. Otherwise a script that writes,
	 * and then returns an error such as "BUSY try later", would be retried and would
	 * write twice.
	 */
	private static final Pattern TEMPORARY = Pattern.compile("(^|-)(LOADING \\S+ is loading|BUSY \\S+ is busy|"
			+ READ_ONLY.pattern() + "|TRYAGAIN Multiple keys|(MASTERDOWN|CLUSTERDOWN|UNKILLABLE)( |$))");

	/**
	 * Matches the errors of a server that lacks memory, disk space or replicas. It
	 * refuses writes, but still serves reads.
	 */
	private static final Pattern FULL = Pattern.compile("(^|-)(OOM|MISCONF|NOREPLICAS) ");

	/** Redirects that only a client of the whole cluster could follow. */
	private static final Pattern CLUSTER_REDIRECT = Pattern.compile("^(MOVED|ASK) ");

	/**
	 * Matches what an error quotes of a command: the arguments of an unknown command, the
	 * key of a stream, and a key that the user may not access.
	 */
	private static final Pattern QUOTED_KEY = Pattern
		.compile(", with args beginning with:.*|(?<=No such key) '.*'(?= or consumer group)"
				+ "|(?<= for key) name '.*'|(?<=to access the) '.*'(?= key)", Pattern.DOTALL);

	private RedisErrors() {
	}

	static NodeException translate(String node, Throwable error) {
		Throwable cause = Futures.unwrap(error);
		if (cause instanceof NodeException known) {
			return known;
		}
		if (cause instanceof RedisCommandExecutionException refused) {
			String message = String.valueOf(refused.getMessage());
			String shown = withoutKeys(message);
			return refused(node, shown.equals(message) ? refused : ExceptionFactory.createExecutionException(shown));
		}
		if (timedOut(cause)) {
			return new NodeUnavailableException("node '" + node + "' did not respond in time", cause);
		}
		return new NodeUnavailableException("node '" + node + "' did not respond: " + cause.getMessage(), cause);
	}

	/** Removes the keys from an error of the server. */
	static String withoutKeys(String error) {
		return QUOTED_KEY.matcher(error).replaceAll("");
	}

	static NodeException unexpected(String node, RuntimeException error) {
		return new NodeCommandException("node '" + node + "' returned an unexpected response", error);
	}

	static boolean timedOut(Throwable error) {
		Throwable cause = Futures.unwrap(error);
		return cause instanceof RedisCommandTimeoutException || cause instanceof TimeoutException;
	}

	/** Whether the server rejects commands only temporarily. */
	static boolean isTemporary(RedisCommandExecutionException refusal) {
		String message = refusal.getMessage();
		return message != null && TEMPORARY.matcher(message).find();
	}

	/** Whether the server lacks a command, or the user lacks the permission for it. */
	static boolean isPermanentRefusal(Throwable error) {
		return Futures.unwrap(error) instanceof RedisCommandExecutionException refusal && !isTemporary(refusal);
	}

	private static NodeException refused(String node, RedisCommandExecutionException error) {
		String response = "node '" + node + "' returned: " + error.getMessage();
		String message = String.valueOf(error.getMessage());
		if (isTemporary(error)) {
			return new NodeUnavailableException(response, error);
		}
		if (FULL.matcher(message).find()) {
			return new NodeFullException(response, error);
		}
		if (message.contains("DUMP payload version")) {
			return new NodeCommandException(
					"node '" + node + "' cannot read the dump of a value (DUMP payload version or checksum are wrong). "
							+ "To move types other than strings, use servers of compatible versions",
					error);
		}
		if (CLUSTER_REDIRECT.matcher(message).find()) {
			return new NodeCommandException("node '" + node + "' is one server of a Redis Cluster, and the key is on"
					+ " another one (" + message + "): configure servers without cluster mode, or remove the pool and"
					+ " set 'spring.data.redis.cluster.nodes'", error);
		}
		return new NodeCommandException(response, error);
	}

}
