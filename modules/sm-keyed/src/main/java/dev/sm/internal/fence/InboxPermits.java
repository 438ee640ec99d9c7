package dev.sm.internal.fence;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Shares the transactions of a pool among inboxes. Each inbox may always have one. It
 * gets more only while a reserve stays free for other inboxes, calls and jobs. An
 * at-least-once inbox also gets at most half, because
 * {@code sm.messages.max-transactions} does not limit it. Thread-safe.
 */
final class InboxPermits {

	private static final int MAX_RESERVE = 2;

	private final Lock lock = new ReentrantLock(true);

	private final Condition released = this.lock.newCondition();

	private final Map<String, Integer> heldByInbox = new HashMap<>();

	private final int total;

	private final int reserve;

	private int heldByAll;

	InboxPermits(int total) {
		this.total = total;
		this.reserve = Math.max(1, Math.min(MAX_RESERVE, total / 4));
	}

	/**
	 * Returns false if the {@link System#nanoTime()} passes, or the wait is interrupted.
	 */
	boolean tryAcquire(ListenerScope listener, long deadlineNanos) {
		this.lock.lock();
		try {
			while (!admits(listener)) {
				long remaining = deadlineNanos - System.nanoTime();
				if (remaining <= 0) {
					return false;
				}
				this.released.awaitNanos(remaining);
			}
			count(listener, 1);
			return true;
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
		finally {
			this.lock.unlock();
		}
	}

	private boolean admits(ListenerScope listener) {
		int held = this.heldByInbox.getOrDefault(listener.inbox(), 0);
		boolean withinShare = listener.isTransactional() || held < this.total / 2;
		return held == 0 || (withinShare && this.heldByAll < this.total - this.reserve);
	}

	void release(ListenerScope listener) {
		this.lock.lock();
		try {
			count(listener, -1);
			this.released.signalAll();
		}
		finally {
			this.lock.unlock();
		}
	}

	private void count(ListenerScope listener, int change) {
		this.heldByInbox.merge(listener.inbox(), change, Integer::sum);
		this.heldByAll += change;
	}

	/** Returns how many permits each inbox holds, if it holds any. */
	Map<String, Integer> holders() {
		this.lock.lock();
		try {
			Map<String, Integer> holders = new HashMap<>(this.heldByInbox);
			holders.values().removeIf((held) -> held == 0);
			return holders;
		}
		finally {
			this.lock.unlock();
		}
	}

}
