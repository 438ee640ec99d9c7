package dev.sm.internal.cache.pool;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

import dev.sm.internal.cache.Operation;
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
 * Failover pool for nodes whose circuit breaker is open, which stores their keys with a
 * short TTL. The node has missed what this instance wrote there. So a recovered node is
 * not used before all such keys have been removed from it. While the failover pool may
 * contain outdated values, a write to the node also removes the key there, because the
 * circuit breaker may open again. Thread-safe.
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
		byte[] prefix = Utf8.bytes(target.settings().keyPrefix() + context.pool() + "/");
		this.commands = new FailoverCommands(target, prefix, ttl);
		this.context = context;
		this.repair = new MissedWriteRepair(context);
		nodes.forEach(this::of);
	}

	@Override
	public void start() {
		this.nodes.values()
			.stream()
			.filter((failover) -> failover.replica.stage() != Replica.Stage.SERVING)
			.forEach((failover) -> this.repair.begin(failover.replica));
	}

	@Override
	public boolean serves(PoolNode node, Operation operation) {
		return standsInFor(node);
	}

	/**
	 * Whether the failover pool serves a node's keys. A node that has caught up serves at
	 * once, because there is nothing to warm it from.
	 */
	public boolean standsInFor(PoolNode node) {
		Replica replica = of(node).replica;
		return node.bulkhead().open() || replica.stage() == Replica.Stage.CATCHING_UP || !replica.writes().settled();
	}

	/** Whether the failover pool can serve all keys. */
	boolean isAvailable() {
		return this.commands.target().describe().unserved() == 0;
	}

	@Override
	public <R> CompletableFuture<R> execute(PoolNode node, Operation operation, NodeCommand<R> command,
			@Nullable Fence fence) {
		if (fence != null) {
			return refused(node, "only the key's own node can check the epoch");
		}
		Supplier<CompletableFuture<R>> translated = this.commands.translate(operation, command);
		if (translated == null) {
			return refused(node, "only the key's own node can execute " + operation.label());
		}
		StandIn failover = of(node);
		if (failover.unsure(this.context.clock().getAsLong())) {
			return refused(node, "it may have old values, because it recovered a moment ago");
		}
		return command.writes() ? write(failover, command.keys(), translated) : translated.get();
	}

	private <R> CompletableFuture<R> write(StandIn failover, List<byte[]> keys, Supplier<CompletableFuture<R>> send) {
		Consumer<PendingWrites.End> onEnd = this.repair.register(failover.replica, keys);
		return send.get().whenComplete((done, failure) -> {
			failover.lingersUntil = this.context.clock().getAsLong() + this.commands.ttl().toNanos();
			onEnd.accept(PendingWrites.End.MISSED);
		});
	}

	private <R> CompletableFuture<R> refused(PoolNode node, String reason) {
		String why = node.bulkhead().open() ? node.bulkhead().reason() : "it is still removing outdated values";
		return CompletableFuture.failedFuture(new NodeCircuitOpenException(why + "; pool '"
				+ this.commands.target().name() + "', its failover pool, cannot execute this: " + reason));
	}

	/**
	 * Sends a command to its node. A write first removes its keys from the failover pool.
	 */
	<R> CompletableFuture<R> direct(PoolNode node, NodeCommand<R> command, @Nullable Fence fence) {
		StandIn failover = of(node);
		long now = this.context.clock().getAsLong();
		if (!failover.lingering(now) || !command.writes() || command.keys().isEmpty()) {
			return node.send(command, fence);
		}
		return this.commands.delete(Operation.DELETE, command.keys()).exceptionally((failure) -> {
			failover.unsureUntil = now + this.commands.ttl().toNanos();
			return 0L;
		}).thenCompose((removed) -> node.send(command, fence));
	}

	/**
	 * Called when keys were removed from the nodes by a pattern. The failover pool may
	 * still have them, so it is not used until its values have expired.
	 */
	public void cleared() {
		long now = this.context.clock().getAsLong();
		this.nodes.values()
			.stream()
			.filter((failover) -> failover.lingering(now) && !failover.unsure(now))
			.forEach((failover) -> failover.unsureUntil = failover.lingersUntil);
	}

	@Override
	public void left(PoolNode node) {
		of(node).replica.away();
	}

	@Override
	public void returned(PoolNode node) {
		this.repair.begin(of(node).replica);
	}

	private StandIn of(PoolNode node) {
		StandIn known = this.nodes.get(node);
		return (known != null) ? known : this.nodes.computeIfAbsent(node, this::newStandIn);
	}

	private StandIn newStandIn(PoolNode node) {
		PendingWrites writes = new PendingWrites(this.context.settings().maxMissed(), this.context.hints(node));
		return new StandIn(new Replica(node, writes, false));
	}

	/** State of a node that the failover pool may replace. */
	private static final class StandIn {

		private final Replica replica;

		private volatile @Nullable Long lingersUntil;

		private volatile @Nullable Long unsureUntil;

		StandIn(Replica replica) {
			this.replica = replica;
		}

		/** Whether the failover pool may still contain values. */
		boolean lingering(long now) {
			Long until = this.lingersUntil;
			return until != null && until - now > 0;
		}

		/** Whether values in the failover pool may be older than those on the node. */
		boolean unsure(long now) {
			Long until = this.unsureUntil;
			return until != null && until - now > 0;
		}

	}

}
