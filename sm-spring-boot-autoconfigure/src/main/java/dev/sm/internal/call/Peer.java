package dev.sm.internal.call;

import java.io.IOException;

/**
 * An instance that takes calls: another one, or this one. Connecting and sending are two
 * steps, because only after a failure of the first is it certain that nothing has run.
 * Thread-safe.
 */
@FunctionalInterface
public interface Peer {

	/**
	 * Returns a connection for one request.
	 * @throws IOException if the instance cannot be reached, or does not know this one
	 */
	Connection connect() throws IOException;

	/**
	 * Whether the instance is known to be unreachable, and its shards are not expected to
	 * move. A call then fails at once, because waiting would not help.
	 */
	default boolean isCutOff() {
		return false;
	}

	/** Sends a request, for a caller to whom it does not matter which step fails. */
	default Reply exchange(Request request) throws IOException {
		try (Connection connection = connect()) {
			return connection.exchange(request);
		}
	}

	/** Connection for one thread, which closes it. */
	@FunctionalInterface
	interface Connection extends AutoCloseable {

		/**
		 * Sends a request, and waits for its reply.
		 * @throws IOException if the reply is missing; the request may have arrived
		 */
		Reply exchange(Request request) throws IOException;

		@Override
		default void close() {
		}

	}

}
