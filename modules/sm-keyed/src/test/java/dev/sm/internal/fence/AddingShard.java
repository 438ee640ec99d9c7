package dev.sm.internal.fence;

import java.util.concurrent.CompletableFuture;

import dev.sm.internal.ownership.ManagedShard;
import org.jspecify.annotations.Nullable;

/** A shard whose add lasts until a test completes {@link #added()}. */
public final class AddingShard extends ManagedShard {

	private final CompletableFuture<Boolean> added = new CompletableFuture<>();

	public AddingShard(String service, String id, long epoch) {
		super(service, id, epoch);
	}

	@Override
	public CompletableFuture<Boolean> added() {
		return this.added;
	}

	@Override
	public boolean isValid() {
		return true;
	}

	@Override
	public @Nullable String task() {
		return null;
	}

}
