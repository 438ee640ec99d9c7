package dev.sm.internal.cache.node;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

import dev.sm.internal.cache.NearCache.NearStorage;
import dev.sm.internal.cache.NodeSettings;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeStorage;
import org.jspecify.annotations.Nullable;

/**
 * Node of a pool: its storage, bulkhead and known epochs, and whether it responded to the
 * last operation.
 */
public final class PoolNode {

	private final NodeSettings settings;

	private final int position;

	private final NodeStorage storage;

	private final NodeStorage direct;

	private final @Nullable NearStorage near;

	private final KnownFences fences = new KnownFences();

	private final NodeBulkhead health;

	private final List<PoolNode> copies;

	private final AtomicInteger turn = new AtomicInteger();

	private final OperationGate nativeOperations = new OperationGate();

	private volatile boolean up = true;

	public PoolNode(NodeSettings settings, int position, NodeStorage storage, NodeBulkhead health) {
		this(settings, position, storage, health, List.of());
	}

	public PoolNode(NodeSettings settings, int position, NodeStorage storage, NodeBulkhead health,
			List<PoolNode> copies) {
		this.copies = List.copyOf(copies);
		this.health = health;
		this.settings = settings;
		this.position = position;
		this.near = (storage instanceof NearStorage kept) ? kept : null;
		this.storage = storage;
		this.direct = (this.near != null) ? this.near.direct() : storage;
	}

	private PoolNode(PoolNode other, NearStorage near) {
		this.copies = other.copies;
		this.health = other.health;
		this.settings = other.settings;
		this.position = other.position;
		this.near = near;
		this.storage = near.through();
		this.direct = near.direct();
	}

	/**
	 * Returns the same node, which answers from memory only in {@link #getIfPresent}.
	 * Replaces this node from the start.
	 */
	public PoolNode asked() {
		return (this.near != null) ? new PoolNode(this, this.near) : this;
	}

	/**
	 * Returns values from the near cache.
	 * @return the value of each key, or {@code null} if it is not cached; empty if the
	 * node has no near cache
	 */
	public List<byte @Nullable []> getIfPresent(List<byte[]> keys) {
		return (this.near != null) ? this.near.kept(keys) : List.of();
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

	public NodeBulkhead health() {
		return this.health;
	}

	/** Returns the gate that holds back native operations. */
	public OperationGate nativeOperations() {
		return this.nativeOperations;
	}

	/** Returns the read replicas; empty if reads go to the node itself. */
	public List<PoolNode> copies() {
		return this.copies;
	}

	public boolean hasReadReplicas() {
		return !this.copies.isEmpty();
	}

	/** Returns the next read replica (round-robin), if there are any. */
	public @Nullable PoolNode copy() {
		return this.copies.isEmpty() ? null
				: this.copies.get(Math.floorMod(this.turn.getAndIncrement(), this.copies.size()));
	}

	public void close() {
		this.copies.forEach(PoolNode::close);
		this.storage.close();
	}

	public boolean up() {
		return this.up;
	}

	/** Records whether the node responded to the last operation. */
	public void up(boolean answered) {
		if (this.up != answered) {
			this.up = answered;
		}
	}

	/**
	 * Connects the node and loads its client before the first operation. Does not block;
	 * {@link #up()} shows the result.
	 */
	public void warmUp() {
		this.copies.forEach(PoolNode::warmUp);
		send(this.storage, new NodeCommand.Ping()).whenComplete((answer, failure) -> up(Failures.answered(failure)));
	}

	/** Removes a key from the near cache. */
	public void invalidate(byte[] key) {
		if (this.near != null) {
			this.near.forget(key);
		}
	}

	/**
	 * Sends a command, after the node has learned the epoch of the ownership. A new owner
	 * must not see values that it cached before it became the owner.
	 */
	public <R> CompletableFuture<R> send(NodeCommand<R> command, @Nullable Fence fence) {
		if (fence == null) {
			return send(this.storage, command);
		}
		CompletableFuture<Boolean> announced = announceEpoch(fence);
		return (announced != null) ? announced.thenCompose((answer) -> send(this.direct, command))
				: send(this.direct, command);
	}

	/**
	 * Sends the node the epoch of an ownership.
	 * @return the response, or {@code null} if the node knows it already
	 */
	public @Nullable CompletableFuture<Boolean> announceEpoch(Fence fence) {
		return this.fences.ensure(fence, (epoch) -> send(this.storage, new NodeCommand.RaiseFence(epoch)));
	}

	private static <R> CompletableFuture<R> send(NodeStorage storage, NodeCommand<R> command) {
		try {
			return storage.execute(command).toCompletableFuture();
		}
		catch (RuntimeException ex) {
			return CompletableFuture.failedFuture(ex);
		}
	}

	@Override
	public String toString() {
		return id();
	}

}
