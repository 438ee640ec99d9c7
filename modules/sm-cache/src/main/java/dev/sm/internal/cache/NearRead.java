package dev.sm.internal.cache;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import org.jspecify.annotations.Nullable;

/**
 * A read of several keys, split into the values that the near cache has and the keys that
 * must be read from the node.
 *
 * @param values the cached values, or {@code null} for those that are not cached; empty
 * without a near cache
 * @param missing the keys that are not cached
 */
public record NearRead(List<byte @Nullable []> values, List<byte[]> missing) {

	public static NearRead of(List<byte[]> keys, List<byte @Nullable []> kept) {
		if (kept.isEmpty()) {
			return new NearRead(kept, keys);
		}
		List<byte[]> missing = new ArrayList<>();
		for (int i = 0; i < keys.size(); i++) {
			if (kept.get(i) == null) {
				missing.add(keys.get(i));
			}
		}
		return new NearRead(kept, missing);
	}

	public boolean isComplete() {
		return this.missing.isEmpty();
	}

	/**
	 * Merges the cached values with those read for the missing keys, in the order of the
	 * requested keys.
	 */
	public CompletableFuture<List<byte @Nullable []>> with(CompletableFuture<List<byte @Nullable []>> read) {
		return (this.values.size() <= this.missing.size()) ? read : read.thenApply(this::merged);
	}

	private List<byte @Nullable []> merged(List<byte @Nullable []> read) {
		List<byte @Nullable []> all = new ArrayList<>(this.values);
		int next = 0;
		for (int i = 0; i < all.size(); i++) {
			if (all.get(i) == null) {
				all.set(i, read.get(next++));
			}
		}
		return all;
	}

}
