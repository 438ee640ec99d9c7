package dev.sm.storage;

import java.time.Duration;
import java.util.function.Supplier;

import javax.net.ssl.SSLContext;

import org.jspecify.annotations.Nullable;

/**
 * Address and connection settings of a node. {@link #toString()} contains no secrets.
 *
 * @param id the node's id in its pool, for messages
 * @param url the URL, which may contain a user name and a password
 * @param username the user name, or {@code null} for the one in the URL, if any
 * @param password the password, or {@code null} for the one in the URL, if any
 * @param timeout the timeout of a command
 * @param ssl supplies the TLS context, or {@code null} for the JVM's default
 * @param guard decides whether a new connection may be used, or {@code null} to allow all
 * @param reconnectWait for how long after the loss of a connection commands wait for a
 * new one, each for at most its timeout; zero if they fail with the first attempt to
 * connect, because another node can take them
 */
public record NodeConfig(String id, String url, @Nullable String username, @Nullable String password, Duration timeout,
		@Nullable Supplier<SSLContext> ssl, @Nullable ConnectionGuard guard, Duration reconnectWait) {

	public NodeConfig {
		if (id.isEmpty()) {
			throw new IllegalArgumentException("'id' of a node must not be empty");
		}
		if (timeout.isZero() || timeout.isNegative()) {
			throw new IllegalArgumentException("'timeout' of node '" + id + "' must be positive (was " + timeout + ")");
		}
	}

	/**
	 * Creates the configuration of a node whose commands fail with the first attempt to
	 * connect.
	 * @param id the node's id in its pool, for messages
	 * @param url the URL
	 * @param username the user name, or {@code null}
	 * @param password the password, or {@code null}
	 * @param timeout the timeout of a command
	 * @param ssl supplies the TLS context, or {@code null}
	 * @param guard decides whether a new connection may be used, or {@code null}
	 */
	public NodeConfig(String id, String url, @Nullable String username, @Nullable String password, Duration timeout,
			@Nullable Supplier<SSLContext> ssl, @Nullable ConnectionGuard guard) {
		this(id, url, username, password, timeout, ssl, guard, Duration.ZERO);
	}

	/**
	 * Creates the configuration of a node without a connection guard.
	 * @param id the node's id in its pool, for messages
	 * @param url the URL
	 * @param username the user name, or {@code null}
	 * @param password the password, or {@code null}
	 * @param timeout the timeout of a command
	 * @param ssl supplies the TLS context, or {@code null}
	 */
	public NodeConfig(String id, String url, @Nullable String username, @Nullable String password, Duration timeout,
			@Nullable Supplier<SSLContext> ssl) {
		this(id, url, username, password, timeout, ssl, null);
	}

	@Override
	public String toString() {
		return "NodeConfig[id=" + this.id + ", timeout=" + this.timeout + "]";
	}

}
