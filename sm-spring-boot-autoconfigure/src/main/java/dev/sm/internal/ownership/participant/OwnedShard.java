package dev.sm.internal.ownership.participant;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;

import dev.sm.internal.coordination.session.SessionValidity;
import dev.sm.internal.ownership.CountedShard;
import dev.sm.internal.ownership.CurrentShard;
import dev.sm.internal.ownership.RetiredShards;
import dev.sm.internal.ownership.Tenure;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.shard.ShardNotHeldException;
import org.jspecify.annotations.Nullable;

/**
 * Shard at one epoch as this participant received it. Once {@linkplain #release()
 * released}, it is never held again. Thread-safe.
 */
final class OwnedShard implements CountedShard, Tenure {

	private static final ShardCount NOT_FIXED = new ShardCount(0, null);

	private final String service;

	private final String id;

	private final long epoch;

	private final LongSupplier clock;

	private final @Nullable SessionValidity session;

	private volatile @Nullable String task;

	private volatile boolean owned;

	private volatile boolean refusedOtherThread;

	private final ShardCount fixed;

	private final String fencedService;

	private final CompletableFuture<Boolean> acceptance = new CompletableFuture<>();

	private final CompletableFuture<Boolean> fencedOff = new CompletableFuture<>();

	/**
	 * Creates a shard.
	 * @param session the session that limits the ownership, or {@code null} if the shard
	 * outlives its session
	 * @param epoch its epoch; 0 if it is only prepared
	 */
	OwnedShard(String service, String fencedService, String id, @Nullable String task, long epoch, ShardCount count,
			LongSupplier clock, @Nullable SessionValidity session) {
		this.fencedService = fencedService;
		this.fixed = ShardCount.isFixed(id, count.count()) ? count : NOT_FIXED;
		this.service = service;
		this.id = id;
		this.task = task;
		this.epoch = epoch;
		this.clock = clock;
		this.session = session;
		this.owned = epoch > 0;
	}

	@Override
	public String id() {
		return this.id;
	}

	@Override
	public String service() {
		return this.service;
	}

	@Override
	public @Nullable String task() {
		return this.task;
	}

	@Override
	public long epoch() {
		return this.epoch;
	}

	@Override
	public boolean held() {
		boolean held = this.owned && (this.session == null || this.session.validAt(this.clock.getAsLong()));
		if (!held) {
			CurrentShard.foundLost(this);
		}
		return held;
	}

	@Override
	public void requireHeld() {
		if (!held()) {
			if (CurrentShard.get() == null) {
				this.refusedOtherThread = true;
			}
			throw new ShardNotHeldException(this.service, this.id, this.epoch);
		}
	}

	@Override
	public boolean hasRefusedOtherThread() {
		return this.refusedOtherThread;
	}

	@Override
	public CompletionStage<?> acceptance() {
		return this.acceptance;
	}

	void accept() {
		this.acceptance.complete(true);
	}

	@Override
	public void fencedOff() {
		this.fencedOff.complete(true);
	}

	@Override
	public void whenFencedOff(Runnable action) {
		this.fencedOff.thenRun(action);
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

	boolean owned() {
		return this.owned;
	}

	void release() {
		this.owned = false;
	}

	void task(@Nullable String task) {
		this.task = task;
	}

	@Override
	public String toString() {
		return this.service + "/" + this.id + "@" + this.epoch;
	}

}
