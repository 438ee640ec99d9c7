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
 * @param record receives the result of each command
 */
public record ReadReplicaRouter(long timeout, LongSupplier clock, ReplicaContext.Record record) {

	/** Whether read replicas can execute a command. */
	public static boolean concerns(PoolNode node, Operation operation) {
		return node.hasReadReplicas() && operation.toleratesStaleReads();
	}

	/**
	 * Executes a read.
	 * @param primary sends a command to the primary, without recording it
	 */
	public <R> CompletableFuture<R> read(PoolNode node, Operation operation, NodeCommand<R> command,
			@Nullable Fence fence, Supplier<CompletableFuture<R>> primary) {
		PoolNode copy = (fence == null) ? node.copy() : null;
		if (copy == null || !copy.health().tryAcquirePermission()) {
			return noted(node, operation, primary);
		}
		return noted(copy, operation, () -> send(copy, command)).handle((answer, failure) -> {
			boolean silent = failure != null && !Failures.answered(failure);
			return silent ? noted(node, operation, primary) : settled(answer, failure);
		}).thenCompose(Function.identity());
	}

	private <R> CompletableFuture<R> send(PoolNode copy, NodeCommand<R> command) {
		CompletableFuture<R> sent = copy.send(command, null);
		sent.whenComplete((answer, failure) -> copy.health().releasePermission());
		return sent.copy().orTimeout(this.timeout / 2, TimeUnit.NANOSECONDS);
	}

	private static <R> CompletableFuture<R> settled(@Nullable R answer, @Nullable Throwable failure) {
		return (failure != null) ? CompletableFuture.failedFuture(failure) : CompletableFuture.completedFuture(answer);
	}

	private <R> CompletableFuture<R> noted(PoolNode node, Operation operation, Supplier<CompletableFuture<R>> send) {
		long started = this.clock.getAsLong();
		return send.get().whenComplete((answer, failure) -> this.record.done(node, operation, failure, started));
	}

}
