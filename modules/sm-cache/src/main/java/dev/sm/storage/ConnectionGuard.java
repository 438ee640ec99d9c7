package dev.sm.storage;

import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Guard that decides whether a new connection to a node may be used. Before a node uses a
 * named connection, it reads the pool's record and asks this guard. So an instance that
 * lost its connections and missed a change of phase cannot return with outdated commands.
 * Thread-safe; must not block.
 */
public interface ConnectionGuard {

	/**
	 * Returns the pool whose record the node reads.
	 * @return the name of the pool
	 */
	String pool();

	/**
	 * Returns the name for every connection of this participant:
	 * {@code sm:{pool}:{participant}} with a suffix that is unique to this run.
	 * @return the name, without spaces
	 */
	String connectionName();

	/**
	 * Requests permission to use a connection.
	 * @param record the record that the node has of the pool, or empty if it has none
	 * @return a stage that completes if the connection may be used; if it fails, the node
	 * tries another connection later
	 */
	CompletionStage<Void> admit(Optional<NodeRecord> record);

}
