package dev.sm.internal.cache.replication;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

import dev.sm.internal.cache.NearRead;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.ReplicaSettings;
import dev.sm.internal.cache.node.NodeCircuitOpenException;
import dev.sm.internal.cache.node.NodeExceptionTranslator;
import dev.sm.internal.cache.node.PoolNode;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeException;
import dev.sm.storage.ReservedKeys;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.InvalidDataAccessApiUsageException;

/**
 * The route of a replicated pool, in which every node holds every key. A write goes to
 * all nodes, and succeeds with a {@link WriteQuorum}. A read goes to the node with the
 * best {@linkplain Replica#rank rank}, and to others if necessary. Writes that a node may
 * have missed are recorded, and repaired later. Thread-safe.
 */
public final class Replicas implements Redundancy {

	private final ReplicaContext context;

	private final List<Replica> all;

	/** Held while a write is sent, so that all nodes receive writes in the same order. */
	private final Object writeLock = new Object();

	private final HedgeBudget budget;

	private final RecentLatencies latencies;

	private final MissedWriteRepair repair;

	private final ReplicaCopy readRepair = new ReplicaCopy(this);

	/**
	 * @param zone the availability zone of this instance, or {@code null}
	 */
	public Replicas(ReplicaContext context, List<PoolNode> nodes, @Nullable String zone,
			Function<PoolNode, Hints> hints) {
		this.context = context;
		this.all = nodes.stream().filter((node) -> node.settings().weight() > 0).map((node) -> {
			boolean near = zone != null && zone.equals(node.settings().zone());
			return new Replica(node, new PendingWrites(context.settings().maxMissed(), hints.apply(node)), near);
		}).toList();
		this.budget = new HedgeBudget(context.settings().hedgeBudget());
		this.latencies = new RecentLatencies(context.timeoutNanos() / 4);
		this.repair = new MissedWriteRepair(context);
	}

	ReplicaContext context() {
		return this.context;
	}

	HedgeBudget budget() {
		return this.budget;
	}

	RecentLatencies latencies() {
		return this.latencies;
	}

	@Override
	public void start() {
		this.all.stream().filter((replica) -> replica.stage() != Replica.Stage.SERVING).forEach(this.repair::begin);
	}

	@Override
	public boolean serves(PoolNode node, PoolOperation operation) {
		return true;
	}

	/** Executes a command on as many nodes as necessary. */
	@Override
	@SuppressWarnings("unchecked")
	public <R> CompletableFuture<R> execute(PoolNode first, PoolOperation operation, NodeCommand<R> command,
			@Nullable Fence fence) {
		if (fence != null && this.context.settings().write() == ReplicaSettings.Write.ASYNC) {
			return refused(operation.label() + " under an ownership",
					"one node is enough for a write, so a former owner's"
							+ " could succeed; set 'write' to majority or all");
		}
		if (command instanceof NodeCommand.Increment || operation == PoolOperation.SET_IF_ABSENT) {
			return refused(operation.label(), "nodes could return different results; use a sharded pool");
		}
		List<byte[]> keys = command.keys();
		if (!keys.isEmpty() && ReservedKeys.isReserved(keys.get(0))) {
			return send(leaseNode(), operation, command, fence);
		}
		if (keys.isEmpty() || command instanceof NodeCommand.GetWithTtl) {
			return send(readOrder(keys, first).nodes().get(0), operation, command, fence);
		}
		if (command instanceof NodeCommand.Get get) {
			return (CompletableFuture<R>) read(operation, get, readOrder(keys, first), fence);
		}
		return write(operation, command, keys, fence);
	}

	/**
	 * Reads from the near cache first, if it has values of the best node. Cached values
	 * are never copied to nodes, which may have newer ones.
	 */
	private CompletableFuture<List<byte @Nullable []>> read(PoolOperation operation, NodeCommand.Get get, Order nodes,
			@Nullable Fence fence) {
		Replica best = nodes.nodes().get(0);
		NearRead near = NearRead.of(get.keys(), (fence == null && best.rank(get.keys()) <= Replica.RANK_SERVING)
				? best.node().getIfPresent(get.keys()) : List.of());
		return near.isComplete() ? CompletableFuture.completedFuture(near.values())
				: near.with(new ReplicaGet(this, operation, new NodeCommand.Get(near.missing()), nodes, fence).begin());
	}

	private <R> CompletableFuture<R> refused(String what, String reason) {
		return CompletableFuture.failedFuture(new InvalidDataAccessApiUsageException(
				what + " is not supported in pool '" + this.context.pool() + "', which is replicated: " + reason));
	}

	/**
	 * Returns the node that holds all leases: the available one with the lowest id. Zones
	 * are ignored, because every instance must choose the same node.
	 */
	private Replica leaseNode() {
		return Collections.min(this.all, Comparator.comparing((Replica replica) -> replica.node().bulkhead().open())
			.thenComparing((replica) -> replica.node().id()));
	}

	public List<Replica> all() {
		return this.all;
	}

	public Replica of(PoolNode node) {
		return this.all.stream().filter((replica) -> replica.node() == node).findFirst().orElseThrow();
	}

	/** Returns the nodes to read from, the best first. */
	private Order readOrder(List<byte[]> keys, PoolNode first) {
		List<Ranked> ranked = new ArrayList<>(this.all.size());
		int start = this.all.indexOf(of(first));
		for (int i = 0; i < this.all.size(); i++) {
			Replica replica = this.all.get((start + i) % this.all.size());
			ranked.add(new Ranked(replica, replica.rank(keys)));
		}
		ranked.sort(Comparator.comparingInt(Ranked::rank));
		int best = Math.max(Replica.RANK_WARMING, ranked.get(0).rank());
		int worstUsable = Math.max(best, Replica.RANK_DOWN - 1);
		List<Replica> usable = new ArrayList<>(ranked.size());
		int preferred = 0;
		for (Ranked each : ranked) {
			if (each.rank() <= worstUsable) {
				usable.add(each.replica());
			}
			if (each.rank() <= best) {
				preferred++;
			}
		}
		return new Order(usable, preferred);
	}

	/**
	 * Whether a node's values may be returned, once no write of them is in progress. A
	 * missed write only rules that out if writes need a majority, because the other nodes
	 * may then have acknowledged it. If writes need all nodes, a missed write was never
	 * acknowledged. If they need only one, reads accept an older value when the node with
	 * the newer one has failed.
	 */
	boolean isReadable(Replica replica, List<byte[]> keys) {
		return this.context.settings().write() != ReplicaSettings.Write.MAJORITY
				|| replica.rank(keys) != Replica.RANK_MISSED;
	}

	/** Sends a command to a node, if its bulkhead permits it. */
	@SuppressWarnings("unchecked")
	<R> CompletableFuture<R> send(Replica replica, PoolOperation operation, NodeCommand<R> command,
			@Nullable Fence fence) {
		PoolNode node = replica.node();
		if (command instanceof NodeCommand.RaiseFence && fence != null && !node.bulkhead().open()) {
			CompletableFuture<Boolean> announced = node.announceEpoch(fence);
			return (CompletableFuture<R>) ((announced != null) ? announced : CompletableFuture.completedFuture(true));
		}
		if (!node.bulkhead().tryAcquirePermission()) {
			NodeCircuitOpenException refusal = new NodeCircuitOpenException(node.bulkhead().reason());
			this.context.recorder().done(node, operation, refusal, 0);
			return CompletableFuture.failedFuture(refusal);
		}
		long startedAtNanos = this.context.clock().getAsLong();
		return node.send(command, fence).whenComplete((response, failure) -> {
			node.bulkhead().releasePermission();
			this.context.recorder().done(node, operation, failure, startedAtNanos);
		});
	}

	/** Sends a write to every node, and repairs those that miss it. */
	<R> CompletableFuture<R> write(PoolOperation operation, NodeCommand<R> command, List<byte[]> keys,
			@Nullable Fence fence) {
		int nodes = this.all.size();
		WriteOutcome outcome = new WriteOutcome(nodes, keys.size() == 1);
		List<CompletableFuture<R>> sent = new ArrayList<>();
		synchronized (this.writeLock) {
			for (Replica replica : this.all) {
				Consumer<PendingWrites.End> onEnd = this.repair.register(replica, keys);
				sent.add(send(replica, operation, command, fence)
					.whenComplete((response, failure) -> outcome.onResult(failure, onEnd)));
			}
		}
		// The quorum is attached outside the lock, so that nothing that it triggers holds
		// up other writers.
		WriteQuorum<R> quorum = new WriteQuorum<>(nodes, this.context.settings().write().needed(nodes));
		sent.forEach((each) -> each.whenComplete(quorum::onResult));
		return quorum;
	}

	ReplicaCopy readRepair() {
		return this.readRepair;
	}

	/** Returns the number of nodes that must lack a key before it counts as absent. */
	public int missesNeeded() {
		return this.context.settings().write().missesNeeded(this.all.size());
	}

	@Override
	public void onNodeDown(PoolNode node) {
		of(node).onNodeDown();
	}

	@Override
	public void onNodeRecovered(PoolNode node) {
		this.repair.begin(of(node));
	}

	/**
	 * Whether a failure ends a read immediately. That is the case if the node has
	 * answered with an error, as opposed to being unavailable.
	 */
	static boolean isFinal(Throwable failure) {
		return Futures.unwrap(failure) instanceof NodeException && NodeExceptionTranslator.responded(failure);
	}

	private record Ranked(Replica replica, int rank) {

	}

	/**
	 * The nodes that a read may ask, the best first.
	 *
	 * @param preferred how many of them are asked normally. The rest are a reserve
	 */
	record Order(List<Replica> nodes, int preferred) {

	}

}
