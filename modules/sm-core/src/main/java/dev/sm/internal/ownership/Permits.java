package dev.sm.internal.ownership;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * The permits of keyed calls for one ownership of a shard. A planned drop
 * {@linkplain #drain() drains} them: new work goes to the next owner, and the drop waits
 * for the work in progress. Thread-safe.
 */
public final class Permits {

	private final ManagedShard shard;

	private final CompletableFuture<Boolean> drained = new CompletableFuture<>();

	private volatile State state = State.OPEN;

	/** The permits that are not closed yet. */
	private int active;

	/** Those of the active permits that were acquired before the drain began. */
	private int activeFromBeforeDrain;

	Permits(ManagedShard shard) {
		this.shard = shard;
	}

	/**
	 * Acquires a permit for a piece of work.
	 * @param nested whether other work that holds a permit is waiting for this work.
	 * Nested work is admitted during a drain, for as long as the drain waits for older
	 * work anyway. Otherwise two draining shards whose methods call each other would
	 * deadlock
	 * @return the permit, to be closed when the work ends, or {@code null} if the work
	 * must not run here
	 */
	public synchronized @Nullable Permit tryAcquire(boolean nested) {
		boolean beforeDrain = this.state == State.OPEN;
		boolean admitted = beforeDrain || (nested && this.activeFromBeforeDrain > 0);
		if (!admitted || !isValid()) {
			return null;
		}
		return acquire(beforeDrain);
	}

	/**
	 * Acquires a permit for work that the drain depends on, such as a call that may
	 * complete an open future. Returns {@code null} if no work is in progress any more,
	 * or the permits are no longer valid.
	 */
	public synchronized @Nullable Permit tryAcquireInDrain() {
		return (this.active > 0 && isValid()) ? acquire(false) : null;
	}

	private synchronized Permit acquire(boolean beforeDrain) {
		this.active++;
		if (beforeDrain) {
			this.activeFromBeforeDrain++;
		}
		return new Permit(beforeDrain);
	}

	private synchronized void release(boolean beforeDrain) {
		if (beforeDrain) {
			this.activeFromBeforeDrain--;
		}
		this.active--;
		if (this.active == 0 && this.state != State.OPEN) {
			this.drained.complete(true);
		}
	}

	/**
	 * Admits no new work, and returns a future that completes when all work has ended.
	 */
	public synchronized CompletableFuture<Boolean> drain() {
		if (this.state == State.OPEN) {
			this.state = State.DRAINING;
		}
		if (this.active == 0) {
			this.drained.complete(true);
		}
		return this.drained;
	}

	/** Makes all permits invalid, because the drop does not wait for them any longer. */
	public synchronized void revoke() {
		this.state = State.REVOKED;
	}

	private boolean isValid() {
		return this.state != State.REVOKED && this.shard.isValid();
	}

	private enum State {

		OPEN, DRAINING, REVOKED

	}

	/** Permit of one piece of work. It delays a planned drop until it is closed. */
	public final class Permit implements AutoCloseable {

		private final Shard view = new TrackedShard(Permits.this.shard);

		private final boolean beforeDrain;

		private final AtomicBoolean closed = new AtomicBoolean();

		private Permit(boolean beforeDrain) {
			this.beforeDrain = beforeDrain;
		}

		/** Returns the view of the shard to pass to the application for this work. */
		public Shard shard() {
			return this.view;
		}

		/** Whether the shard is still owned, and its handler has not begun to drop it. */
		public boolean isValid() {
			return Permits.this.isValid();
		}

		public boolean isFromBeforeDrain() {
			return this.beforeDrain;
		}

		/**
		 * Returns a second permit, for a part of the work that goes on after this permit
		 * is closed. Call it only while this permit is open.
		 */
		public Permit duplicate() {
			return acquire(this.beforeDrain);
		}

		@Override
		public void close() {
			if (this.closed.compareAndSet(false, true)) {
				release(this.beforeDrain);
			}
		}

	}

}
