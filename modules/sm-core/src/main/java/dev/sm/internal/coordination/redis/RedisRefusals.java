package dev.sm.internal.coordination.redis;

import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.StoreAccessException;

/**
 * Translation of failures. Redis's own words tell whether waiting can help, as it does
 * with {@code LOADING}, {@code BUSY}, {@code NOREPLICAS} and {@code CLUSTERDOWN}.
 */
final class RedisRefusals {

	private static final List<Refusal> REFUSALS = List.of(
			new Refusal("WRONGPASS|NOAUTH|ERR invalid password|ERR AUTH|ERR Client sent AUTH",
					"Check the user and the password in 'spring.data.redis'"),
			new Refusal("NOPERM|ERR ACL failure|ERR The user executing the script|ERR unknown command",
					"The user needs the commands that the documentation lists, and the keys '%s*'"),
			new Refusal("ERR DB index|ERR SELECT is not allowed", "Correct 'spring.data.redis.database'"),
			new Refusal("OOM command", "Free memory, or raise 'maxmemory'"),
			new Refusal("MISCONF", "Let Redis save its data again"),
			new Refusal("READONLY", "Connect to the primary, not to a replica"),
			new Refusal("DENIED", "Give the user a password"),
			new Refusal("CROSSSLOT|Keys must belong to same hashslot",
					"Remove the braces from 'sm.coordination.prefix'"),
			new Refusal("^MOVED \\d", "Set 'spring.data.redis.cluster.nodes'"));

	/** What Redis adds to an error in a script. It differs from request to request. */
	private static final Pattern POSITION = Pattern.compile("\\.? script: \\p{XDigit}+, on @user_script.*");

	private RedisRefusals() {
	}

	/**
	 * Translates a failure.
	 * @param keyPrefix the prefix of the store's keys
	 */
	static CoordinationException translate(RuntimeException failure, String keyPrefix) {
		List<Throwable> causes = new ArrayList<>();
		collect(failure, causes);
		for (Throwable cause : causes) {
			String reason = reason(cause);
			for (Refusal refusal : REFUSALS) {
				if (refusal.words().matcher(reason).find()) {
					return new StoreAccessException(
							"the coordination Redis refuses: " + reason + ". " + refusal.advice().formatted(keyPrefix),
							failure);
				}
			}
			if (cause instanceof CertificateException) {
				return new StoreAccessException("the certificate of the coordination Redis is not accepted: " + reason
						+ ". Check 'spring.data.redis.ssl.bundle'", failure);
			}
		}
		return new CoordinationException("the coordination Redis failed: " + reason(causes.get(0)), failure);
	}

	/** Innermost first. Clients of several nodes keep the reasons as suppressed ones. */
	private static void collect(Throwable failure, List<Throwable> causes) {
		if (!causes.contains(failure)) {
			causes.add(0, failure);
			for (Throwable suppressed : failure.getSuppressed()) {
				collect(suppressed, causes);
			}
			if (failure.getCause() != null) {
				collect(failure.getCause(), causes);
			}
		}
	}

	private static String reason(Throwable cause) {
		String message = cause.getMessage();
		return (message != null) ? POSITION.matcher(message).replaceAll("").replaceAll("\\.$", "")
				: cause.getClass().getSimpleName();
	}

	/** Refusal that waiting cannot cure. */
	private record Refusal(Pattern words, String advice) {

		Refusal(String words, String advice) {
			this(Pattern.compile(words), advice);
		}

	}

}
