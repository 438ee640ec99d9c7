package dev.sm.internal.ownership;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The keys of a shard that have called another shard, and have long been waiting for it
 * to get an owner. A drop must not wait for such a key, because the other shard's drop
 * may be waiting for this one in the same way. Thread-safe.
 */
public final class BlockedCallers {

	/** Contains a key once for each of its blocked calls. */
	private final List<String> keys = new CopyOnWriteArrayList<>();

	/** Counts a key as blocked until its call has a result. */
	public void add(String key, CompletableFuture<?> call) {
		this.keys.add(key);
		call.whenComplete((value, failure) -> this.keys.remove(key));
	}

	public boolean contains(String key) {
		return this.keys.contains(key);
	}

}
