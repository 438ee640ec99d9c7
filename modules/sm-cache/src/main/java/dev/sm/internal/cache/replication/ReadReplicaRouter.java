package dev.sm.internal.cache.replication;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

import dev.sm.internal.cache.Operation;
import dev.sm.internal.cache.node.Failures;
import dev.sm.internal.cache.node.NodeCircuitOpenException;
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
	private final long timeout;

	/** Returns nanoseconds. */
	private final LongSupplier clock;

	/** Receives the result of each command. */
	private final ReplicaContext.Recorder recorder;

	public ReadReplicaRouter(long timeout, LongSupplier clock, ReplicaContext.Recorder recorder) {
		this.timeout = timeout;
		this.clock = clock;
		this.recorder = recorder;
	}

	@Override
	public boolean serves(PoolNode node, Operation operation) {
		return node.hasReadReplicas() && operation.toleratesStaleReads();
	}

	@Override
	public <R> CompletableFuture<R> execute(PoolNode node, Operation operation, NodeCommand<R> command,
			@Nullable Fence fence) {
		PoolNode replica = (fence == null) ? node.nextReadReplica() : null;
		if (replica == null || !replica.bulkhead().tryAcquirePermission()) {
			return fromPrimary(node, operation, command, fence);
		}
		return recorded(replica, operation,
				() -> send(replica, command, null).copy().orTimeout(this.timeout / 2, TimeUnit.NANOSECONDS))
			.exceptionallyCompose((failure) -> Failures.responded(failure) ? CompletableFuture.failedFuture(failure)
					: fromPrimary(node, operation, command, fence));
	}

	private <R> CompletableFuture<R> fromPrimary(PoolNode node, Operation operation, NodeCommand<R> command,
			@Nullable Fence fence) {
		return recorded(node, operation, () -> node.bulkhead().tryAcquirePermission() ? send(node, command, fence)
				: CompletableFuture.failedFuture(new NodeCircuitOpenException(node.bulkhead().reason())));
	}

	private static <R> CompletableFuture<R> send(PoolNode node, NodeCommand<R> command, @Nullable Fence fence) {
		return node.send(command, fence).whenComplete((response, failure) -> node.bulkhead().releasePermission());
	}

	private <R> CompletableFuture<R> recorded(PoolNode node, Operation operation, Supplier<CompletableFuture<R>> send) {
		long started = this.clock.getAsLong();
		return send.get().whenComplete((response, failure) -> this.recorder.done(node, operation, failure, started));
	}

}
