package dev.sm.internal.cache.replication;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.node.NodeCircuitOpenException;
import dev.sm.internal.cache.node.NodeExceptionTranslator;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

/**
 * Router that sends reads to the read replicas of a node, round-robin. If a replica does
 * not respond within half the timeout, the primary is read. Reads that need the latest
 * value always use the primary: those of owners, loads, and moving keys.
 */
public final class ReadReplicaRouter implements Route {

	/** The timeout of an operation in nanoseconds. */
	private final long timeoutNanos;

	/** Returns nanoseconds. */
	private final LongSupplier clock;

	/** Receives the result of each command. */
	private final ReplicaContext.Recorder recorder;

	public ReadReplicaRouter(long timeoutNanos, LongSupplier clock, ReplicaContext.Recorder recorder) {
		this.timeoutNanos = timeoutNanos;
		this.clock = clock;
		this.recorder = recorder;
	}

	@Override
	public boolean serves(PoolNode node, PoolOperation operation) {
		return node.hasReadReplicas() && operation.toleratesStaleReads();
	}

	@Override
	public <R> CompletableFuture<R> execute(PoolNode node, PoolOperation operation, NodeCommand<R> command,
			@Nullable Fence fence) {
		PoolNode replica = (fence == null) ? node.nextReadReplica() : null;
		if (replica == null || !replica.bulkhead().tryAcquirePermission()) {
			return fromPrimary(node, operation, command, fence);
		}
		return recorded(replica, operation,
				() -> send(replica, command, null).copy().orTimeout(this.timeoutNanos / 2, TimeUnit.NANOSECONDS))
			.exceptionallyCompose((failure) -> NodeExceptionTranslator.responded(failure)
					? CompletableFuture.failedFuture(failure) : fromPrimary(node, operation, command, fence));
	}

	private <R> CompletableFuture<R> fromPrimary(PoolNode node, PoolOperation operation, NodeCommand<R> command,
			@Nullable Fence fence) {
		return recorded(node, operation, () -> node.bulkhead().tryAcquirePermission() ? send(node, command, fence)
				: CompletableFuture.failedFuture(new NodeCircuitOpenException(node.bulkhead().reason())));
	}

	private static <R> CompletableFuture<R> send(PoolNode node, NodeCommand<R> command, @Nullable Fence fence) {
		return node.send(command, fence).whenComplete((response, failure) -> node.bulkhead().releasePermission());
	}

	private <R> CompletableFuture<R> recorded(PoolNode node, PoolOperation operation,
			Supplier<CompletableFuture<R>> send) {
		long startedAtNanos = this.clock.getAsLong();
		return send.get()
			.whenComplete((response, failure) -> this.recorder.done(node, operation, failure, startedAtNanos));
	}

}
