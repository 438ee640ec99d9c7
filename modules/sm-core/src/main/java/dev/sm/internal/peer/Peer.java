package dev.sm.internal.peer;

import java.io.IOException;
import java.time.Duration;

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
	 * move. A call then fails immediately, because waiting would not help.
	 */
	default boolean isKnownUnreachable() {
		return false;
	}

	/**
	 * Closes the connections that are not in use. Whoever goes on using a peer after its
	 * registration has gone must call this at the end, because the directory will not.
	 */
	default void closeIdle() {
	}

	/**
	 * Connects, sends a request and waits for its reply. After a failure, the caller
	 * cannot tell whether the request has arrived.
	 */
	default Reply exchange(Request request) throws IOException {
		try (Connection connection = connect()) {
			return connection.exchange(request);
		}
	}

	/** A connection that one thread uses for one request, and then closes. */
	@FunctionalInterface
	interface Connection extends AutoCloseable {

		/**
		 * Sends a request, and waits for its reply.
		 * @throws IOException if the reply is missing; the request may have arrived
		 */
		Reply exchange(Request request) throws IOException;

		/**
		 * Like {@link #exchange(Request)}, but gives up a network connection that stays
		 * silent for the given time.
		 */
		default Reply exchange(Request request, Duration timeout) throws IOException {
			return exchange(request);
		}

		@Override
		default void close() {
		}

	}

}
