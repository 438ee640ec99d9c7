package dev.sm.internal.cache.pool;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.node.NodeCircuitOpenException;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.cache.replication.MissedWriteRepair;
import dev.sm.internal.cache.replication.PendingWrites;
import dev.sm.internal.cache.replication.Redundancy;
import dev.sm.internal.cache.replication.Replica;
import dev.sm.internal.cache.replication.ReplicaContext;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import org.jspecify.annotations.Nullable;

/**
 * Serves the keys of a node from another pool, with a short TTL, while the node's circuit
 * breaker is open. Thread-safe.
 * <p>
 * Both sides can end up with stale values. The node misses what this instance writes to
 * the failover pool, so it is not used again before those keys have been deleted from it.
 * The failover pool misses later writes to the node, and would return the old value if
 * the node failed again. So until its values have expired, a write to the node also
 * deletes the key there.
 */
public final class FailoverPool implements Redundancy {

	private final FailoverCommands commands;

	private final ReplicaContext context;

	private final MissedWriteRepair repair;

	private final Map<PoolNode, StandIn> nodes = new ConcurrentHashMap<>();

	/**
	 * @param nodes the nodes that the pool starts with
	 * @param ttl the maximum TTL of values in the failover pool
	 */
	public FailoverPool(ReplicaContext context, List<PoolNode> nodes, Pool target, Duration ttl) {
		byte[] prefix = Utf8.bytes(target.settings().placement().keyPrefix() + context.pool() + "/");
		this.commands = new FailoverCommands(target, prefix, ttl);
		this.context = context;
		this.repair = new MissedWriteRepair(context);
		nodes.forEach(this::standIn);
	}

	@Override
	public void start() {
		for (StandIn standIn : this.nodes.values()) {
			if (standIn.replica.stage() != Replica.Stage.SERVING) {
				this.repair.begin(standIn.replica);
			}
		}
	}

	@Override
	public boolean serves(PoolNode node, PoolOperation operation) {
		return standsInFor(node);
	}

	/**
	 * Whether the failover pool currently serves a node's keys. It does until the node
	 * has recovered and its stale keys are deleted. Unlike a replica, the node has no
	 * warm-up after that, because no other node has all its values.
	 */
	public boolean standsInFor(PoolNode node) {
		Replica replica = standIn(node).replica;
		return node.bulkhead().open() || replica.stage() == Replica.Stage.CATCHING_UP || !replica.writes().settled();
	}

	/** Returns the TTL that a write of one of a node's keys would get at present. */
	public Duration capped(PoolNode node, Duration ttl) {
		return standsInFor(node) ? this.commands.capped(ttl) : ttl;
	}

	/** Whether the failover pool can serve all keys. */
	boolean isAvailable() {
		return this.commands.target().describe().unserved() == 0;
	}

	@Override
	public <R> CompletableFuture<R> execute(PoolNode node, PoolOperation operation, NodeCommand<R> command,
			@Nullable Fence fence) {
		if (fence != null) {
			return refused(node, "only the key's own node can check the epoch");
		}
		Supplier<CompletableFuture<R>> translated = this.commands.translate(operation, command);
		if (translated == null) {
			return refused(node, "only the key's own node can execute " + operation.label());
		}
		StandIn standIn = standIn(node);
		if (standIn.mayBeStale(this.context.clock().getAsLong())) {
			return refused(node, "it may have old values, because it recovered a moment ago");
		}
		return command.writes() ? write(standIn, command.keys(), translated) : translated.get();
	}

	/** Writes to the failover pool, and remembers that the node has missed the write. */
	private <R> CompletableFuture<R> write(StandIn standIn, List<byte[]> keys, Supplier<CompletableFuture<R>> send) {
		Consumer<PendingWrites.End> onEnd = this.repair.register(standIn.replica, keys);
		return send.get().whenComplete((done, failure) -> {
			standIn.valuesExpireAtNanos = this.context.clock().getAsLong() + this.commands.ttl().toNanos();
			onEnd.accept(PendingWrites.End.MISSED);
		});
	}

	private <R> CompletableFuture<R> refused(PoolNode node, String reason) {
		String why = node.bulkhead().open() ? node.bulkhead().reason() : "it is still removing outdated values";
		return CompletableFuture.failedFuture(new NodeCircuitOpenException(why + "; pool '"
				+ this.commands.target().name() + "', its failover pool, cannot execute this: " + reason));
	}

	/**
	 * Sends a command to its own node. While the failover pool may still have values, a
	 * write first deletes its keys there. If that fails, the write goes ahead, and the
	 * failover pool is not used for this node until its values have expired.
	 */
	<R> CompletableFuture<R> sendToNode(PoolNode node, NodeCommand<R> command, @Nullable Fence fence) {
		StandIn standIn = standIn(node);
		long nowNanos = this.context.clock().getAsLong();
		if (!standIn.mayHaveValues(nowNanos) || !command.writes() || command.keys().isEmpty()) {
			return node.send(command, fence);
		}
		return this.commands.delete(PoolOperation.DELETE, command.keys()).exceptionally((failure) -> {
			standIn.staleUntilNanos = nowNanos + this.commands.ttl().toNanos();
			return 0L;
		}).thenCompose((removed) -> node.send(command, fence));
	}

	/**
	 * Called when keys were removed from the nodes by a pattern. The failover pool may
	 * still have them, so it is not used until its values have expired.
	 */
	public void onCleared() {
		long nowNanos = this.context.clock().getAsLong();
		for (StandIn standIn : this.nodes.values()) {
			if (standIn.mayHaveValues(nowNanos) && !standIn.mayBeStale(nowNanos)) {
				standIn.staleUntilNanos = standIn.valuesExpireAtNanos;
			}
		}
	}

	@Override
	public void onNodeDown(PoolNode node) {
		standIn(node).replica.onNodeDown();
	}

	@Override
	public void onNodeRecovered(PoolNode node) {
		this.repair.begin(standIn(node).replica);
	}

	private StandIn standIn(PoolNode node) {
		StandIn known = this.nodes.get(node);
		return (known != null) ? known : this.nodes.computeIfAbsent(node, this::newStandIn);
	}

	private StandIn newStandIn(PoolNode node) {
		PendingWrites writes = new PendingWrites(this.context.settings().maxMissed(), this.context.hints(node));
		return new StandIn(new Replica(node, writes, false));
	}

	/** What the node has missed, and what the failover pool may still hold for it. */
	private static final class StandIn {

		private final Replica replica;

		private volatile @Nullable Long valuesExpireAtNanos;

		private volatile @Nullable Long staleUntilNanos;

		StandIn(Replica replica) {
			this.replica = replica;
		}

		/** Whether the failover pool may still contain values. */
		boolean mayHaveValues(long nowNanos) {
			Long untilNanos = this.valuesExpireAtNanos;
			return untilNanos != null && untilNanos - nowNanos > 0;
		}

		/** Whether values in the failover pool may be older than those on the node. */
		boolean mayBeStale(long nowNanos) {
			Long untilNanos = this.staleUntilNanos;
			return untilNanos != null && untilNanos - nowNanos > 0;
		}

	}

}
