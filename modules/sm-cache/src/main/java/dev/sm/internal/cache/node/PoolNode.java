package dev.sm.internal.cache.node;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.internal.cache.NearCache.NearStorage;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeStorage;
import org.jspecify.annotations.Nullable;

/**
 * One node of a pool: its storage, its bulkhead, and the epochs that it is known to have.
 * Sending a command here does not pass through the bulkhead, so callers that need a
 * permit acquire it themselves. Thread-safe.
 */
public final class PoolNode {

	private final NodeSettings settings;

	private final int position;

	private final NodeStorage storage;

	private final @Nullable NearStorage near;

	private final KnownFences fences = new KnownFences();

	private final ScriptSupport scripts;

	private final NodeBulkhead bulkhead;

	private final List<PoolNode> readReplicas;

	private final AtomicInteger nextReplica = new AtomicInteger();

	private volatile boolean up = true;

	public PoolNode(NodeSettings settings, int position, NodeStorage storage, NodeBulkhead bulkhead,
			List<PoolNode> readReplicas) {
		this.readReplicas = List.copyOf(readReplicas);
		this.bulkhead = bulkhead;
		this.settings = settings;
		this.position = position;
		this.near = (storage instanceof NearStorage kept) ? kept : null;
		this.storage = storage;
		this.scripts = new ScriptSupport(storage, settings.isRedis());
	}

	/**
	 * Returns values from the near cache.
	 * @return the value of each key, or {@code null} if it is not cached; empty if the
	 * node has no near cache
	 */
	public List<byte @Nullable []> getIfPresent(List<byte[]> keys) {
		return (this.near != null) ? this.near.getIfPresent(keys) : List.of();
	}

	public String id() {
		return this.settings.id();
	}

	/** Returns the name by which the continuum knows this node. */
	public String continuumName() {
		return this.settings.continuumName();
	}

	public NodeSettings settings() {
		return this.settings;
	}

	/** Returns this node's position among the pool's nodes, from 0. */
	public int position() {
		return this.position;
	}

	public NodeStorage storage() {
		return this.storage;
	}

	/** Whether the node is known to run a script with any two keys. Does not block. */
	public boolean isSingleRedisServer() {
		return this.scripts.isConfirmed();
	}

	public NodeBulkhead bulkhead() {
		return this.bulkhead;
	}

	/** Returns the read replicas; empty if reads go to the node itself. */
	public List<PoolNode> readReplicas() {
		return this.readReplicas;
	}

	public boolean hasReadReplicas() {
		return !this.readReplicas.isEmpty();
	}

	/** Returns the next read replica (round-robin), if there are any. */
	public @Nullable PoolNode nextReadReplica() {
		return this.readReplicas.isEmpty() ? null
				: this.readReplicas.get(Math.floorMod(this.nextReplica.getAndIncrement(), this.readReplicas.size()));
	}

	public void close() {
		this.readReplicas.forEach(PoolNode::close);
		this.storage.close();
	}

	public boolean up() {
		return this.up;
	}

	/** Records whether the node responded to the last operation. */
	public void setUp(boolean responded) {
		// Every operation gets here, and a volatile read is cheaper than a write.
		if (this.up != responded) {
			this.up = responded;
		}
	}

	/**
	 * Connects the node and loads its client before the first operation. Does not block;
	 * {@link #up()} shows the result.
	 * @return a future that never fails
	 */
	public CompletableFuture<Void> warmUp() {
		this.readReplicas.forEach(PoolNode::warmUp);
		return send(new NodeCommand.Ping(), null)
			.handle((response, failure) -> NodeExceptionTranslator.responded(failure))
			.thenAccept(this::setUp);
	}

	/**
	 * Sends a command. With a fence, the node first learns its epoch, so that a former
	 * owner cannot write after the new owner has read. Such a command also bypasses the
	 * near cache, which may have values from before this instance became the owner.
	 */
	public <R> CompletableFuture<R> send(NodeCommand<R> command, @Nullable Fence fence) {
		if (fence == null) {
			return Futures.send(() -> this.storage.execute(command)).toCompletableFuture();
		}
		CompletableFuture<Boolean> announced = announceEpoch(fence);
		return (announced != null) ? announced.thenCompose((response) -> sendPastNearCache(command))
				: sendPastNearCache(command);
	}

	/**
	 * Sends the node the epoch of an ownership.
	 * @return the response, or {@code null} if the node knows it already
	 */
	public @Nullable CompletableFuture<Boolean> announceEpoch(Fence fence) {
		return this.fences.ensure(fence, (epoch) -> send(new NodeCommand.RaiseFence(epoch), null));
	}

	private <R> CompletableFuture<R> sendPastNearCache(NodeCommand<R> command) {
		NearStorage near = this.near;
		return (near != null) ? Futures.send(() -> near.executeDirectly(command)).toCompletableFuture()
				: send(command, null);
	}

	@Override
	public String toString() {
		return id();
	}

}
