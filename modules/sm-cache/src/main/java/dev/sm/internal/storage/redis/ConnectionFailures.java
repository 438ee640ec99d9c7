package dev.sm.internal.storage.redis;

import java.io.IOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.util.regex.Pattern;

import javax.net.ssl.SSLException;

import dev.sm.internal.concurrent.Causes;
import dev.sm.storage.NodeUnavailableException;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionException;
import io.lettuce.core.protocol.RedisProtocolException;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.ssl.NotSslRecordException;

/**
 * Factory of exceptions that explain why a node is unreachable, and which setting to
 * change. The errors of Redis and its client do not name the setting.
 */
final class ConnectionFailures {

	/**
	 * The prefix that Netty's native transports add to an error of the operating system.
	 */
	private static final Pattern NATIVE_ERROR_PREFIX = Pattern.compile("^\\S+ failed with error\\(-?\\d+\\): ");

	private final String node;

	private final PropertyNames names;

	private final boolean tls;

	ConnectionFailures(String node, PropertyNames names, boolean tls) {
		this.node = node;
		this.names = names;
		this.tls = tls;
	}

	/** Returns the exception for a failed connection attempt. */
	NodeUnavailableException notConnected(Throwable error) {
		return new NodeUnavailableException("node '" + this.node + "' is not reachable: " + reason(error), error);
	}

	/**
	 * Returns the exception for a command that timed out before there was a connection.
	 */
	NodeUnavailableException timedOutConnecting(Throwable timeout) {
		return new NodeUnavailableException("node '" + this.node + "' is not reachable: " + explainTimeout(), timeout);
	}

	/**
	 * Whether the server closed a connection without giving a reason. If that happens
	 * while the connection is being set up, Lettuce may report it as an
	 * {@link IllegalStateException}.
	 */
	static boolean isUnexplained(Throwable error) {
		Throwable root = root(error);
		if (root instanceof SSLException || root instanceof ConnectException || root instanceof UnknownHostException) {
			return false;
		}
		return root instanceof RedisConnectionException || root instanceof IOException
				|| root instanceof IllegalStateException;
	}

	private String reason(Throwable error) {
		Throwable root = root(error);
		String message = (root.getMessage() != null)
				? NATIVE_ERROR_PREFIX.matcher(root.getMessage().strip()).replaceFirst("")
				: root.getClass().getSimpleName();
		if (root instanceof RedisCommandExecutionException) {
			return explainResponse(message);
		}
		if (root instanceof UnknownHostException) {
			return "unknown host (" + message + "): correct " + this.names.address();
		}
		if (Causes.contains(error, NotSslRecordException.class)) {
			return "the server does not use TLS on this port: " + disableTlsHint();
		}
		if (Causes.contains(error, SSLException.class)) {
			return "TLS failed (" + message + "): the certificate of the server must be valid, trusted by "
					+ this.names.bundle() + " and for the host of " + this.names.address()
					+ ", and the bundle must have one for the client if the server asks for it";
		}
		if (root instanceof RedisProtocolException) {
			return "the server does not speak the Redis protocol (" + message + "): " + this.names.address()
					+ " must point to a Redis server" + (this.tls ? "" : "; " + enableTlsHint());
		}
		if (root instanceof ConnectTimeoutException || RedisErrors.timedOut(root)) {
			return explainTimeout();
		}
		if (root instanceof ConnectException) {
			// The operating system gives the reason in the user's language. Netty appends
			// the address after a colon.
			return message.split(":", 2)[0] + ": start the server, or correct " + this.names.address();
		}
		return isUnexplained(error)
				? "the server closed the connection without a reason (" + message + "); " + hintsForClosedConnection()
				: message;
	}

	private String explainResponse(String response) {
		if (response.startsWith("NOAUTH")) {
			return "the server requires a password: set " + this.names.password() + " (NOAUTH)";
		}
		if (response.startsWith("WRONGPASS")) {
			return "the server rejected the user or the password: correct " + this.names.username() + " or "
					+ this.names.password() + " (WRONGPASS)";
		}
		if (response.contains("max number of clients")) {
			return "the server has reached its connection limit: raise 'maxclients', or connect fewer clients ("
					+ response + ")";
		}
		if (response.contains("DB index")) {
			return "the server has no such database: correct " + this.names.database() + " (" + response + ")";
		}
		return "the server returned " + response;
	}

	private String explainTimeout() {
		return "the server did not respond in time; check host and port in " + this.names.address()
				+ ", firewalls, and the load of the server; " + (this.tls ? disableTlsHint() : enableTlsHint());
	}

	private String hintsForClosedConnection() {
		return "check its connection limit ('maxclients'), " + this.names.username() + " and " + this.names.password()
				+ "; " + (this.tls ? disableTlsHint() + "; if it requires a client certificate, " + this.names.bundle()
						+ " must have one" : enableTlsHint());
	}

	private String enableTlsHint() {
		return "if the server uses TLS on this port, " + this.names.enableTls();
	}

	private String disableTlsHint() {
		return "if the server does not use TLS on this port, " + this.names.disableTls() + ", or point to another port";
	}

	/**
	 * Returns the first cause that is an error reply, an unknown host or a failure to
	 * connect. If there is none, returns the innermost cause.
	 */
	private static Throwable root(Throwable error) {
		return Causes.of(error)
			.stream()
			.filter(ConnectionFailures::givesReason)
			.findFirst()
			.orElseGet(() -> Causes.root(error));
	}

	private static boolean givesReason(Throwable error) {
		return error instanceof RedisCommandExecutionException || error instanceof UnknownHostException
				|| error instanceof ConnectException;
	}

}
