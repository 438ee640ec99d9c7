package dev.sm.internal.concurrent;

import java.util.Iterator;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Queue of operations with a deadline. Passive: the scheduler calls {@link #expire(long)}
 * regularly. Adding needs no lock and no sorting, because most operations end long before
 * their deadline.
 */
public final class TimeoutQueue {

	private final ConcurrentLinkedQueue<Expiring> pending = new ConcurrentLinkedQueue<>();

	void add(Expiring expiring) {
		this.pending.add(expiring);
	}

	boolean isEmpty() {
		return this.pending.isEmpty();
	}

	/** Removes ended operations, and ends those that have reached their deadline. */
	void expire(long nowNanos) {
		for (Iterator<Expiring> iterator = this.pending.iterator(); iterator.hasNext();) {
			Expiring expiring = iterator.next();
			if (expiring.isDone()) {
				iterator.remove();
			}
			else if (expiring.deadlineNanos() - nowNanos <= 0) {
				iterator.remove();
				expiring.expire();
			}
		}
	}

	/** Ends all operations. */
	void expireAll() {
		for (Expiring expiring = this.pending.poll(); expiring != null; expiring = this.pending.poll()) {
			if (!expiring.isDone()) {
				expiring.expire();
			}
		}
	}

	/** Operation with a deadline. */
	public interface Expiring {

		boolean isDone();

		/**
		 * Returns the deadline, by the clock that {@link TimeoutQueue#expire(long)} uses.
		 */
		long deadlineNanos();

		void expire();

	}

}
