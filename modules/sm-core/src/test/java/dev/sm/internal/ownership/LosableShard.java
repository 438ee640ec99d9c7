package dev.sm.internal.ownership;

import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

import org.jspecify.annotations.Nullable;

/** An ownership as sm makes it, which is valid until a test ends it. */
public class LosableShard extends ManagedShard {

	private final int count;

	private final RetiredShards retired;

	private volatile CompletionStage<?> added = super.added();

	private volatile boolean valid = true;

	/** Makes a shard of the service "orders", which has one fixed shard. */
	public LosableShard(String id, long epoch) {
		this(id, epoch, RetiredShards.NONE);
	}

	/** Makes a shard of the service "orders", which has grown by one fixed shard. */
	public LosableShard(String id, long epoch, RetiredShards retired) {
		this("orders", id, epoch, () -> 0, retired.count() + 1, retired);
	}

	/** Makes a shard that is not a fixed one, and so has no keys. */
	public LosableShard(String service, String id, long epoch) {
		this(service, id, epoch, () -> 0, 0, RetiredShards.NONE);
	}

	public LosableShard(String service, String id, long epoch, LongSupplier clock, int count, RetiredShards retired) {
		super(service, id, epoch, clock);
		this.count = count;
		this.retired = retired;
	}

	/** Lets the handler's add last until a stage completes. */
	public LosableShard addedWhen(CompletionStage<?> added) {
		this.added = added;
		return this;
	}

	public void lose() {
		expireUnnoticed();
		signalLoss();
	}

	/** Ends the ownership without a signal, as a long pause of the JVM does. */
	public void expireUnnoticed() {
		this.valid = false;
	}

	@Override
	public boolean isValid() {
		return this.valid;
	}

	@Override
	public CompletionStage<?> added() {
		return this.added;
	}

	@Override
	public int count() {
		return this.count;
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
