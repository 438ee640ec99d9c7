package dev.sm.internal.cache.replication;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

import dev.sm.internal.cache.Operation;
import dev.sm.internal.concurrent.Futures;
import dev.sm.storage.Fence;
import dev.sm.storage.FencedOffException;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeUnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Write in progress, which is sent to every node and ends when {@link WriteQuorum}
 * decides.
 */
final class ReplicaPut<R> extends CompletableFuture<R> {

	private final Replicas replicas;

	private final Operation operation;

	private final NodeCommand<R> command;

	private final List<byte[]> keys;

	private final @Nullable Fence fence;

	private final WriteQuorum<R> write;

	ReplicaPut(Replicas replicas, Operation operation, NodeCommand<R> command, List<byte[]> keys,
			@Nullable Fence fence) {
		this.replicas = replicas;
		this.operation = operation;
		this.command = command;
		this.keys = keys;
		this.fence = fence;
		int nodes = replicas.all().size();
		this.write = new WriteQuorum<>(nodes, replicas.context().settings().write().needed(nodes));
	}

	ReplicaPut<R> begin() {
		List<CompletableFuture<R>> sent = new ArrayList<>();
		WriteOutcome effect = new WriteOutcome(this.replicas.all().size(), this.keys.size() == 1);
		synchronized (this.replicas.writeLock()) {
			for (Replica replica : this.replicas.all()) {
				sent.add(this.replicas.write(replica, this.operation, this.command, this.keys, this.fence, effect));
			}
		}
		// waiting callers continue only now, when others can write again
		sent.forEach((each) -> each.whenComplete(this::ended));
		return this;
	}

	private void ended(@Nullable R response, @Nullable Throwable failure) {
		synchronized (this.write) {
			if (failure == null) {
				this.write.onResponse(Objects.requireNonNull(response));
			}
			else {
				Throwable cause = Futures.unwrap(failure);
				this.write.failed(cause, cause instanceof FencedOffException);
			}
		}
		settle();
	}

	private void settle() {
		WriteQuorum.State state;
		R response;
		Throwable failure;
		synchronized (this.write) {
			state = this.write.state();
			response = this.write.response();
			failure = this.write.failure();
		}
		if (state == WriteQuorum.State.DONE) {
			complete(response);
		}
		else if (state == WriteQuorum.State.FAILED) {
			completeExceptionally(
					(failure != null) ? failure : new NodeUnavailableException("too few nodes stored it", null));
		}
	}

}
