package dev.sm.internal.ownership.runtime;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.internal.concurrent.EventLoop;

/**
 * Calls one listener after changes, on the thread that all listeners share. One call
 * covers all changes since the previous one. While changes keep coming, each call is
 * followed by a pause in proportion to its duration, so that a slow listener does not
 * occupy the thread. Once the changes stop, the pause ends early. Thread-safe.
 */
final class ChangeNotifier {

	/** The pause after a call, as a multiple of its duration. */
	private static final int PAUSE_FACTOR = 9;

	/** The duration of a call beyond which the pause grows three times as fast. */
	private static final Duration SLOW_CALL = Duration.ofMillis(100);

	/** The time without changes that ends a pause. */
	private static final Duration QUIET_PERIOD = Duration.ofSeconds(2);

	private final EventLoop loop;

	private final Runnable listener;

	private final EventLoop.WakeUp next;

	private final AtomicBoolean scheduled = new AtomicBoolean();

	private long notBeforeNanos;

	private volatile long changedAtNanos;

	ChangeNotifier(EventLoop loop, Runnable listener) {
		this.loop = loop;
		this.listener = listener;
		this.next = loop.wakeUp(this::notifyIfDue);
		this.notBeforeNanos = loop.nowNanos();
	}

	ChangeNotifier copyFor(EventLoop other) {
		return new ChangeNotifier(other, this.listener);
	}

	void changed() {
		this.changedAtNanos = this.loop.nowNanos();
		if (this.scheduled.compareAndSet(false, true)) {
			this.loop.execute(this::notifyIfDue);
		}
	}

	private void notifyIfDue() {
		long nowNanos = this.loop.nowNanos();
		long delayNanos = Math.min(this.notBeforeNanos - nowNanos,
				this.changedAtNanos + QUIET_PERIOD.toNanos() - nowNanos);
		if (delayNanos > 0) {
			this.next.set(OptionalLong.of(nowNanos + delayNanos), 0);
		}
		else {
			notifyListener();
		}
	}

	private void notifyListener() {
		this.scheduled.set(false);
		long beforeNanos = this.loop.nowNanos();
		try {
			this.listener.run();
		}
		finally {
			long afterNanos = this.loop.nowNanos();
			this.notBeforeNanos = afterNanos + PAUSE_FACTOR
					* (afterNanos - beforeNanos + 2 * Math.max(0, afterNanos - beforeNanos - SLOW_CALL.toNanos()));
		}
	}

}
