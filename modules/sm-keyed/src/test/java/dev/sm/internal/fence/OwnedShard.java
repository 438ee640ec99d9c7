package dev.sm.internal.fence;

import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.RetiredShards;
import org.jspecify.annotations.Nullable;

/** A shard that a test gives and takes. */
public final class OwnedShard extends ManagedShard {

	private final RetiredShards retired;

	private volatile boolean valid = true;

	public OwnedShard(String id, long epoch) {
		this(id, epoch, RetiredShards.NONE);
	}

	public OwnedShard(String id, long epoch, RetiredShards retired) {
		super("orders", id, epoch);
		this.retired = retired;
	}

	public void lose() {
		this.valid = false;
		signalLoss();
	}

	@Override
	public boolean isValid() {
		return this.valid;
	}

	@Override
	public int count() {
		return this.retired.count() + 1;
	}

	@Override
	public RetiredShards retired() {
		return this.retired;
	}

	@Override
	public @Nullable String task() {
		return null;
	}

}
