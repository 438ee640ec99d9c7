package dev.sm.internal.ownership.participant;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.RetiredShards;
import dev.sm.internal.ownership.document.ShardCount;
import org.jspecify.annotations.Nullable;

/**
 * One ownership of a shard, at one epoch: the object that the handler receives. It is
 * valid until it is {@linkplain #release() released} or its session expires, and never
 * again afterwards. Each check reads the clock, so that a process that wakes from a long
 * pause sees the loss before the event loop has run. Thread-safe.
 */
final class OwnedShard extends ManagedShard {

	private static final ShardCount NOT_FIXED = new ShardCount(0, null);

	private final LongSupplier clock;

	private final @Nullable SessionValidity session;

	private final @Nullable String task;

	private volatile boolean owned;

	private final ShardCount fixed;

	private final String fencedService;

	private final CompletableFuture<Boolean> added = new CompletableFuture<>();

	/**
	 * Creates a shard.
	 * @param session the session that limits the ownership, or {@code null} if the shard
	 * outlives its session
	 * @param epoch its epoch; 0 if it is only prepared
	 */
	OwnedShard(String service, String fencedService, String id, @Nullable String task, long epoch, ShardCount count,
			LongSupplier clock, @Nullable SessionValidity session) {
		super(service, id, epoch, clock);
		this.fencedService = fencedService;
		this.fixed = ShardCount.isFixed(id, count.count()) ? count : NOT_FIXED;
		this.task = task;
		this.clock = clock;
		this.session = session;
		this.owned = epoch > 0;
	}

	@Override
	public @Nullable String task() {
		return this.task;
	}

	@Override
	public boolean isValid() {
		// Guarantee O1: read the clock on each check. After a long JVM pause, the shard
		// may have a new owner before the event loop notices that the session has
		// expired.
		return this.owned && (this.session == null || this.session.checkValidAt(this.clock.getAsLong()));
	}

	@Override
	public CompletionStage<?> added() {
		return this.added;
	}

	void markAdded() {
		this.added.complete(true);
	}

	@Override
	public int count() {
		return this.fixed.count();
	}

	@Override
	public RetiredShards retired() {
		return this.fixed.retired();
	}

	@Override
	public String fencedService() {
		return this.fencedService;
	}

	@Override
	public String sessionId() {
		return (this.session != null) ? this.session.id() : "";
	}

	/**
	 * Whether the shard is not released. Unlike {@link #isValid()}, ignores the session.
	 */
	boolean owned() {
		return this.owned;
	}

	void release() {
		this.owned = false;
		signalLoss();
	}

}
