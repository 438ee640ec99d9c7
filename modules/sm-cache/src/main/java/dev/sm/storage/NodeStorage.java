package dev.sm.storage;

import java.util.concurrent.CompletionStage;

/**
 * Client of one storage node. Commands are values, so that timeouts, retries and fences
 * are implemented once for all types of node.
 * <p>
 * Implementations are thread-safe, never block the calling thread, and connect lazily, so
 * that a node that is down only affects its own keys. Stages fail with a
 * {@link NodeException}; they may complete on a thread of the client, which must not be
 * blocked.
 * <p>
 * <b>Unstable:</b> any release may change this type, like all of {@code dev.sm.storage}.
 */
public interface NodeStorage extends AutoCloseable {

	/**
	 * Executes a command, which takes effect at most once. While none fails, commands for
	 * one key take effect in the order of the calls.
	 * @param command the command
	 * @param <R> the type of its response
	 * @return the response; it fails with {@link FencedOffException} if the command is
	 * fenced and the node has seen a higher epoch of that shard, and with
	 * {@link NodeUnavailableException} if the node did not respond
	 */
	<R> CompletionStage<R> execute(NodeCommand<R> command);

	/**
	 * Uses another user and password for new connections. Those that are open stay.
	 * @param config the node's configuration, in which only the credentials have changed
	 * @return whether the node can do this
	 */
	default boolean changeCredentials(NodeConfig config) {
		return false;
	}

	/**
	 * Closes the node's connections. Commands in progress fail.
	 */
	@Override
	void close();

}
