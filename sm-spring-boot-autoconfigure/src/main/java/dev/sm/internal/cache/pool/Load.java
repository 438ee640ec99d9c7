package dev.sm.internal.cache.pool;

import java.util.concurrent.CompletableFuture;

import dev.sm.internal.concurrent.TimeoutQueue;
import org.jspecify.annotations.Nullable;

/**
 * Load in progress. Completes with the encoded value, which every caller decodes for
 * itself, or with {@code null} if the loader returned none.
 */
public final class Load extends CompletableFuture<byte @Nullable []> implements TimeoutQueue.Expiring {

	private final InFlightLoads loads;

	private final InFlightLoads.Key key;

	private volatile long deadline;

	private final @Nullable Thread owner;

	Load(InFlightLoads loads, InFlightLoads.Key key, long deadline, @Nullable Thread owner) {
		this.loads = loads;
		this.key = key;
		this.deadline = deadline;
		this.owner = owner;
	}

	/** Whether the thread runs the loader, and would wait for itself. */
	public boolean ownedBy(Thread thread) {
		return this.owner == thread;
	}

	/** Extends the deadline of the load. */
	public void until(long end) {
		this.deadline = end;
	}

	public void loaded(byte @Nullable [] value) {
		this.loads.remove(this.key, this);
		complete(value);
	}

	public void failed(Throwable failure) {
		this.loads.remove(this.key, this);
		completeExceptionally(failure);
	}

	@Override
	public long deadline() {
		return this.deadline;
	}

	@Override
	public void expire() {
		failed(this.loads.tooSlow(this.key));
	}

}
