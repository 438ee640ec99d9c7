package dev.sm.internal.ownership;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.shard.Shard;

/**
 * The threads that work for a shard, and whose calls are waiting for the called shard to
 * get an owner. A drop uses them to detect that it is part of a deadlock. Thread-safe.
 */
public final class BlockedCallers {

	private final List<BlockedCall> calls = new CopyOnWriteArrayList<>();

	/**
	 * Counts a thread as blocked until its call has a result.
	 * @param service the service of the called shard
	 * @param shardId the id of the called shard
	 */
	public void add(Thread thread, String service, String shardId, CompletableFuture<?> result) {
		BlockedCall call = new BlockedCall(thread, service, shardId);
		this.calls.add(call);
		result.whenComplete((value, failure) -> this.calls.remove(call));
	}

	/** Whether a thread has a blocked call to one of the given shards. */
	public boolean waitsForAny(Thread thread, Collection<Shard> shards) {
		return this.calls.stream()
			.anyMatch((call) -> call.thread.equals(thread) && shards.stream().anyMatch(call::isFor));
	}

	private record BlockedCall(Thread thread, String service, String shardId) {

		boolean isFor(Shard shard) {
			return shard.service().equals(this.service) && shard.id().equals(this.shardId);
		}

	}

}
