package dev.sm.internal.routing;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Notifier for changes that affect routing: of the assignment, of the participants, or of
 * the shards that this instance serves. Requests for a moving shard wait here.
 * Thread-safe.
 */
public final class RoutingChanges {

	private final ReentrantLock lock = new ReentrantLock();

	private final Condition changed = this.lock.newCondition();

	private CompletableFuture<Boolean> next = new CompletableFuture<>();

	private long version;

	/** Notifies all waiting callers. */
	public void changed() {
		CompletableFuture<Boolean> now;
		this.lock.lock();
		try {
			this.version++;
			this.changed.signalAll();
			now = this.next;
			this.next = new CompletableFuture<>();
		}
		finally {
			this.lock.unlock();
		}
		now.complete(true);
	}

	/**
	 * Waits for a change without blocking.
	 * @param version the last version that the caller has seen
	 * @return a future that completes with {@code true} at the first change after that
	 * version
	 */
	public CompletableFuture<Boolean> after(long version) {
		this.lock.lock();
		try {
			return (this.version == version) ? this.next.copy() : CompletableFuture.completedFuture(true);
		}
		finally {
			this.lock.unlock();
		}
	}

	/**
	 * Returns the number of changes so far. Read it before the state that may change.
	 * @return a number that only grows
	 */
	public long version() {
		this.lock.lock();
		try {
			return this.version;
		}
		finally {
			this.lock.unlock();
		}
	}

	/**
	 * Waits for a change.
	 * @param version the last version that the caller has seen
	 * @param nanos the maximum time to wait, in nanoseconds
	 * @return whether there was a change after that version
	 * @throws InterruptedException if the thread was interrupted
	 */
	public boolean awaitAfter(long version, long nanos) throws InterruptedException {
		long left = nanos;
		this.lock.lockInterruptibly();
		try {
			while (this.version == version) {
				if (left <= 0) {
					return false;
				}
				left = this.changed.awaitNanos(left);
			}
			return true;
		}
		finally {
			this.lock.unlock();
		}
	}

}
