package dev.sm.internal.cache.replication;

import java.util.concurrent.CompletableFuture;

import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

/**
 * Executes commands that do not simply go to the node of their key. A route chooses the
 * nodes, takes permits from their bulkheads, and records each result. Thread-safe.
 */
public interface Route {

	/** Whether this route currently handles the operation for the keys of a node. */
	boolean serves(PoolNode node, PoolOperation operation);

	<R> CompletableFuture<R> execute(PoolNode node, PoolOperation operation, NodeCommand<R> command,
			@Nullable Fence fence);

}
