package dev.sm.internal.cache.command;

import java.util.Objects;
import java.util.function.Function;

import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.Topology;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

/**
 * Request with one command for one key.
 *
 * @param <R> the type of the node's response
 * @param key the application's key, for messages, or {@code null} to name none
 * @param routingKey the stored form of the key, or {@code null} if the node is fixed
 * @param fixed the node, or {@code null} if the key decides
 * @param fence the ownership whose epoch the node must know first, or {@code null}
 * @param converter converts the response to the result
 */
public record SingleKeyRequest<R, T>(PoolOperation operation, @Nullable String key, byte @Nullable [] routingKey,
		@Nullable PoolNode fixed, NodeCommand<R> command, @Nullable Fence fence, Function<R, T> converter) {

	/** Creates a request for a given node. */
	public static <R, T> SingleKeyRequest<R, T> to(PoolOperation operation, PoolNode node, NodeCommand<R> command,
			@Nullable Fence fence, Function<R, T> converter) {
		return new SingleKeyRequest<>(operation, null, null, node, command, fence, converter);
	}

	/** Returns the node that receives the command, or receives it first. */
	public PoolNode node(Topology topology) {
		// Guarantee C1: every read and write of a key goes to the one node that the
		// continuum assigns to it. A copy on a second node could become stale.
		return (this.fixed != null) ? this.fixed : topology.owner(Objects.requireNonNull(this.routingKey));
	}

	/** Describes the request for messages. */
	public String describe() {
		return (this.key != null) ? describe(this.operation, this.key) : this.operation.label();
	}

	public static String describe(PoolOperation operation, String key) {
		return operation.label() + " of " + KeyText.of(key);
	}

	@Override
	public String toString() {
		return describe();
	}

}
