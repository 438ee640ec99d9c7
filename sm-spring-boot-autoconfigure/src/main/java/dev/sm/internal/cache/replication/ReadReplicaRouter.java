package dev.sm.internal.cache.replication;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import dev.sm.internal.cache.Operation;
import dev.sm.internal.cache.node.Failures;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

/**
 * Router that sends reads to the read replicas of a node, round-robin. If a replica does
 * not respond within half the timeout, the primary is read. Reads that need the latest
 * value always use the primary: those of owners, loads, and moving keys.
 *
 * @param timeout the timeout of an operation in nanoseconds
 * @param clock returns nanoseconds
 * @param recorder receives the result of each command
 */
public record ReadReplicaRouter(long timeout, LongSupplier clock, ReplicaContext.Recorder recorder) {

	/** Whether read replicas can execute a command. */
	public static boolean serves(PoolNode node, Operation operation) {
		return node.hasReadReplicas() && operation.toleratesStaleReads();
	}

	/**
	 * Executes a read.
	 * @param primary sends a command to the primary, without recording it
	 */
	public <R> CompletableFuture<R> read(PoolNode node, Operation operation, NodeCommand<R> command,
			@Nullable Fence fence, Supplier<CompletableFuture<R>> primary) {
		PoolNode replica = (fence == null) ? node.nextReadReplica() : null;
		if (replica == null || !replica.bulkhead().tryAcquirePermission()) {
			return recorded(node, operation, primary);
		}
		return recorded(replica, operation, () -> send(replica, command)).handle((response, failure) -> {
			boolean unavailable = failure != null && !Failures.responded(failure);
			return unavailable ? recorded(node, operation, primary) : settled(response, failure);
		}).thenCompose(Function.identity());
	}

	private <R> CompletableFuture<R> send(PoolNode replica, NodeCommand<R> command) {
		CompletableFuture<R> sent = replica.send(command, null);
		sent.whenComplete((response, failure) -> replica.bulkhead().releasePermission());
		return sent.copy().orTimeout(this.timeout / 2, TimeUnit.NANOSECONDS);
	}

	private static <R> CompletableFuture<R> settled(@Nullable R response, @Nullable Throwable failure) {
		return (failure != null) ? CompletableFuture.failedFuture(failure)
				: CompletableFuture.completedFuture(response);
	}

	private <R> CompletableFuture<R> recorded(PoolNode node, Operation operation, Supplier<CompletableFuture<R>> send) {
		long started = this.clock.getAsLong();
		return send.get().whenComplete((response, failure) -> this.recorder.done(node, operation, failure, started));
	}

}
