package dev.sm.internal.cache.pool;

import java.util.concurrent.CompletableFuture;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.OperationCounter;
import org.jspecify.annotations.Nullable;

/**
 * Command that was sent to a node, with its future response.
 *
 * @param node the node that receives the command, or receives it first
 * @param inFlight the counter of the command, which also holds the node's permission, or
 * {@code null} if the command counts itself or was not sent
 */
public record InFlightRequest<R>(PoolNode node, CompletableFuture<R> future, @Nullable OperationCounter inFlight) {

	/** Ends the request, which can no longer have an effect. */
	public void end() {
		if (this.inFlight != null) {
			this.node.bulkhead().releasePermission();
			this.inFlight.end();
		}
	}

	/** Ends the request when its future completes. */
	void settle() {
		if (this.inFlight == null || this.future.isDone()) {
			end();
		}
		else {
			this.future.whenComplete((response, failure) -> end());
		}
	}

}
