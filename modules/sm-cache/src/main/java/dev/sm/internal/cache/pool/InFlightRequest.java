package dev.sm.internal.cache.pool;

import java.util.concurrent.CompletableFuture;

import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.topology.OperationCounter;
import org.jspecify.annotations.Nullable;

/**
 * A command that was sent to a node, with its future response.
 */
public final class InFlightRequest<R> {

	/** The node that receives the command, or receives it first. */
	private final PoolNode node;

	private final CompletableFuture<R> future;

	/**
	 * The counter in which the command must be ended. If it is set, the command also
	 * holds a permit of the node's bulkhead. It is {@code null} if the caller has nothing
	 * to release.
	 */
	private final @Nullable OperationCounter inFlight;

	public InFlightRequest(PoolNode node, CompletableFuture<R> future, @Nullable OperationCounter inFlight) {
		this.node = node;
		this.future = future;
		this.inFlight = inFlight;
	}

	PoolNode node() {
		return this.node;
	}

	public CompletableFuture<R> future() {
		return this.future;
	}

	/**
	 * Releases the permit and ends the count. Call it once, after the future has
	 * completed.
	 */
	public void end() {
		if (this.inFlight != null) {
			this.node.bulkhead().releasePermission();
			this.inFlight.end();
		}
	}

	/**
	 * Ends the request when its future completes. A caller that has timed out must not
	 * end it earlier, because the node may still execute the command.
	 */
	void endWhenDone() {
		if (this.inFlight == null || this.future.isDone()) {
			end();
		}
		else {
			this.future.whenComplete((response, failure) -> end());
		}
	}

}
