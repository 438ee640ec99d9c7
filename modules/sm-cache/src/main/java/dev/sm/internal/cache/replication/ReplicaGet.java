package dev.sm.internal.cache.replication;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

import dev.sm.internal.cache.CacheListener.Event;
import dev.sm.internal.cache.PoolOperation;
import dev.sm.internal.cache.ReplicaSettings;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.Fence;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeUnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * One read from a replicated pool, and the future of its values. {@link ReplicaRead}
 * decides which nodes to ask. This class sends the requests, sets the timers, and finally
 * starts the read repair. Responses and timers arrive on different threads, so the state
 * machine is only used under this object's lock.
 */
final class ReplicaGet extends CompletableFuture<List<byte @Nullable []>> {

	private final Replicas replicas;

	private final PoolOperation operation;

	private final List<byte[]> keys;

	private final List<Replica> nodes;

	private final @Nullable Fence fence;

	private final ReplicaRead read;

	private @Nullable Throwable failure;

	ReplicaGet(Replicas replicas, PoolOperation operation, NodeCommand.Get command, Replicas.Order order,
			@Nullable Fence fence) {
		this.replicas = replicas;
		this.operation = operation;
		this.keys = command.keys();
		this.nodes = order.nodes();
		this.fence = fence;
		ReplicaSettings settings = replicas.context().settings();
		this.read = new ReplicaRead(order.preferred(), this.nodes.size() - order.preferred(), this.keys.size(),
				replicas.missesNeeded(), settings.askOthers());

	}

	ReplicaGet begin() {
		this.replicas.budget().onRequest();
		if (this.fence != null) {
			this.replicas.write(this.operation, new NodeCommand.RaiseFence(this.fence), List.of(), this.fence)
				.whenComplete((announced, failed) -> {
					if (failed != null) {
						completeExceptionally(Futures.unwrap(failed));
					}
					else {
						start();
					}
				});
		}
		else {
			start();
		}
		return this;
	}

	private void start() {
		ask(locked(this.read::start));
		after(this.replicas.latencies().p95Nanos(), this::onSlow);
		// After half the timeout, a silent node counts as failed. The next one is then
		// asked even if the hedge budget is used up.
		after(this.replicas.context().timeoutNanos() / 2, this::onLate);
	}

	private void after(long nanos, Runnable task) {
		if (!isDone() && this.nodes.size() > 1) {
			this.replicas.context().later().unlessDone(this, nanos, task);
		}
	}

	private void onSlow() {
		hedge(locked(
				() -> (this.read.canHedge() && this.replicas.budget().tryAcquire()) ? this.read.onSlow() : List.of()));
	}

	private void onLate() {
		hedge(locked(this.read::onLate));
		if (locked(this.read::done)) {
			finish();
		}
	}

	private void hedge(List<Integer> next) {
		next.forEach((node) -> this.replicas.context().publishEvent(this.nodes.get(node), Event.HEDGED));
		ask(next);
	}

	private synchronized <T> T locked(Supplier<T> action) {
		return action.get();
	}

	private void ask(List<Integer> indexes) {
		for (int index : indexes) {
			int[] missing = locked(this.read::missing);
			if (missing.length == 0) {
				// Another node has returned all values in the meantime.
				return;
			}
			List<byte[]> asked = Arrays.stream(missing).mapToObj(this.keys::get).toList();
			CompletableFuture<?> settled = this.nodes.get(index).writes().whenWritesEnd(asked);
			if (settled.isDone()) {
				ask(index, missing, asked);
			}
			else {
				// Wait for the writes in progress. Then continue on the scheduler,
				// because the thread that ends a write may hold up other writers.
				settled.thenRun(() -> this.replicas.context().later().run(1, () -> ask(index, missing, asked)));
			}
		}
	}

	private void ask(int index, int[] missing, List<byte[]> asked) {
		Replica replica = this.nodes.get(index);
		if (isDone()) {
			return;
		}
		if (!this.replicas.isReadable(replica, asked)) {
			onResponse(index, missing, null, new NodeUnavailableException(
					"node '" + replica.node().id() + "' missed a write of this key and is being repaired", null), 0);
			return;
		}
		long sentAtNanos = this.replicas.context().clock().getAsLong();
		this.replicas.send(replica, this.operation, new NodeCommand.Get(asked), this.fence)
			.whenComplete((values, failed) -> onResponse(index, missing, values, failed, sentAtNanos));
	}

	private void onResponse(int index, int[] asked, @Nullable List<byte @Nullable []> values,
			@Nullable Throwable failed, long sentAtNanos) {
		if (isDone()) {
			return;
		}
		List<Integer> next = List.of();
		boolean done;
		synchronized (this) {
			if (values != null) {
				this.replicas.latencies().record(this.replicas.context().clock().getAsLong() - sentAtNanos);
				next = this.read.onResponse(index, asked, values);
			}
			else if (failed != null) {
				this.failure = Futures.unwrap(failed);
				next = this.read.onFailure();
			}
			done = this.read.done();
		}
		if (failed != null && Replicas.isFinal(failed)) {
			completeExceptionally(Futures.unwrap(failed));
			return;
		}
		ask(next);
		if (done) {
			finish();
		}
	}

	private void finish() {
		List<byte @Nullable []> values;
		List<ReplicaRead.Miss> repairs;
		synchronized (this) {
			if (!this.read.isDecided()) {
				Throwable cause = this.failure;
				completeExceptionally((cause != null) ? cause : new NodeUnavailableException(
						"too few nodes responded to decide that the key does not exist", null));
				return;
			}
			values = this.read.values();
			repairs = this.read.repairs();
		}
		if (complete(values)) {
			repair(values, repairs);
		}
	}

	private void repair(List<byte @Nullable []> values, List<ReplicaRead.Miss> repairs) {
		repairs.forEach(
				(miss) -> this.replicas.readRepair().repair(this.nodes.get(miss.node()), this.keys.get(miss.key())));
		long nowNanos = this.replicas.context().clock().getAsLong();
		for (Replica replica : this.replicas.all()) {
			if (replica.updateAndCheckWarming(nowNanos)) {
				for (int key = 0; key < values.size(); key++) {
					if (values.get(key) != null) {
						this.replicas.readRepair().warm(replica, this.keys.get(key));
					}
				}
			}
		}
	}

}
