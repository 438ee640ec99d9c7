package dev.sm.backplane;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

import org.springframework.util.function.ThrowingConsumer;

/**
 * Sends commands to devices and other clients, whichever instance holds their connection.
 * A command is written to the newest open connection of its key, once at most. Nothing is
 * stored. Thread-safe.
 * <p>
 * A command is sent immediately, also in a transaction, and a rollback does not undo it.
 * The commands that one thread gives reach a connection in that order.
 * <p>
 * A future fails with a {@link NotConnectedException} only if the command was not written
 * and never will be, and otherwise with a {@link CommandOutcomeUnknownException}. It
 * completes on a thread of sm, where callbacks may block. Cancelling it does not withdraw
 * the command.
 * <p>
 * sm begins no write after a command's timeout, but a write that has begun can end later.
 * A future fails up to 100 ms after its timeout. {@code sm.calls.timeout} does not apply.
 * After a timeout, the id is free again, so a late answer could be taken for that of the
 * next command with the same id.
 * <p>
 * Commands need no database, and keep working while the coordination store is down. It
 * can then take 2 seconds to find that a client is not connected, as it can while another
 * instance is frozen. The clients of an instance without a session count as not
 * connected. If two connections of a key open within one network round trip, either may
 * count as the newer one.
 * <p>
 * <b>Incubating:</b> any release may change this type.
 */
public interface ClientConnections {

	/**
	 * Registers a connection that this instance has accepted. Does not block.
	 * @param key names the client, in 1 to 1,000 characters. Take it from the client's
	 * login, because the connection takes over the commands for this key
	 * @param send writes a text to the connection. It runs on a thread of sm, one call at
	 * a time, and may block. If it throws, that command's outcome is unknown, and the
	 * connection stays registered
	 * @return the registration, to be closed when the connection ends
	 * @throws IllegalArgumentException if the key is empty or too long
	 */
	ClientConnection open(String key, ThrowingConsumer<String> send);

	/**
	 * Sends a command that needs no answer, with a timeout of 30 seconds. Does not block.
	 * @param key names the client, in 1 to 1,000 characters
	 * @param text is written as it is; at most 1,048,576 characters
	 * @return completes when the connection's {@code send} has returned, which does not
	 * prove that the client has got the text
	 * @throws IllegalArgumentException if an argument is outside its range
	 */
	CompletableFuture<Void> send(String key, String text);

	/**
	 * Sends a command, and returns its {@linkplain ClientConnection#answer answer}. Does
	 * not block.
	 * @param key names the client, in 1 to 1,000 characters
	 * @param id what the application's protocol matches the answer by, in at most 1,000
	 * characters. While the connection has an unanswered command with the same id, this
	 * one is not written
	 * @param text is written as it is, so it must contain the id; at most 1,048,576
	 * characters
	 * @param timeout positive, and at most 365 days. It counts from now, and a command
	 * that is still queued at its end is dropped
	 * @return the text of the answer
	 * @throws IllegalArgumentException if an argument is outside its range
	 */
	CompletableFuture<String> ask(String key, String id, String text, Duration timeout);

	/**
	 * Asks all instances for the keys that have an open connection. Blocks for five
	 * seconds at most.
	 * @return an unmodifiable snapshot
	 * @throws IllegalStateException if the list could be incomplete, because an instance
	 * or the coordination store does not answer, or if the thread is interrupted
	 */
	Set<String> keys();

}
