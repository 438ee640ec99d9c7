package dev.sm.internal.ownership;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Issues the permits for keyed calls during one ownership of a shard. Before the shard is
 * dropped, the permits are {@linkplain #drain() drained}: new calls go to the next owner,
 * and the drop callback waits for the calls in progress. This class is thread-safe.
 */
public final class Permits {

	private final ManagedShard shard;

	private final CompletableFuture<Boolean> drained = new CompletableFuture<>();

	private volatile State state = State.OPEN;

	/** The number of permits that have not been closed yet. */
	private int active;

	/** The number of active permits that were acquired before the drain began. */
	private int activeFromBeforeDrain;

	Permits(ManagedShard shard) {
		this.shard = shard;
	}

	/**
	 * Tries to acquire a permit for a call.
	 * @param nested whether another call that holds a permit is waiting for this call.
	 * During a drain, a nested call is still admitted as long as a permit from before the
	 * drain is open. Otherwise two draining shards whose methods call each other would
	 * deadlock
	 * @return the permit, which must be closed when the call ends, or {@code null} if the
	 * call must not run on this instance
	 */
	public synchronized @Nullable Permit tryAcquire(boolean nested) {
		boolean beforeDrain = this.state == State.OPEN;
		boolean admitted = beforeDrain || (nested && this.activeFromBeforeDrain > 0);
		// Guarantee O5: a draining shard rejects new calls, so that they wait for the
		// next owner. Otherwise the running calls might never all finish.
		if (!admitted || !isValid()) {
			return null;
		}
		return acquire(beforeDrain);
	}

	/**
	 * Tries to acquire a permit for a call that the drain depends on, such as a call that
	 * may complete a pending future. Returns {@code null} if no permit is open any more,
	 * if the permits have been revoked, or if the shard is lost.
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
	 * Stops admitting new calls, and returns a future that completes when all permits
	 * have been closed.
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

	/**
	 * Invalidates all permits. Called when sm stops waiting for the running calls, just
	 * before the handler drops the shard.
	 */
	public synchronized void revoke() {
		this.state = State.REVOKED;
	}

	private boolean isValid() {
		return this.state != State.REVOKED && this.shard.isValid();
	}

	private enum State {

		OPEN, DRAINING, REVOKED

	}

	/** The permit for one call. A planned handoff waits for the permit to be closed. */
	public final class Permit implements AutoCloseable {

		private final Shard view = new TrackedShard(Permits.this.shard);

		private final boolean beforeDrain;

		private final AtomicBoolean closed = new AtomicBoolean();

		private Permit(boolean beforeDrain) {
			this.beforeDrain = beforeDrain;
		}

		/** Returns the view of the shard that the application receives in this call. */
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
		 * Returns a second permit, for a part of the call that continues after this
		 * permit has been closed. Must be called while this permit is still open.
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
