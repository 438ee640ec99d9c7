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

	private long notBefore;

	private volatile long changedAt;

	ChangeNotifier(EventLoop loop, Runnable listener) {
		this.loop = loop;
		this.listener = listener;
		this.next = loop.wakeUp(this::notifyIfDue);
		this.notBefore = loop.now();
	}

	ChangeNotifier copyFor(EventLoop other) {
		return new ChangeNotifier(other, this.listener);
	}

	void changed() {
		this.changedAt = this.loop.now();
		if (this.scheduled.compareAndSet(false, true)) {
			this.loop.execute(this::notifyIfDue);
		}
	}

	private void notifyIfDue() {
		long now = this.loop.now();
		long delay = Math.min(this.notBefore - now, this.changedAt + QUIET_PERIOD.toNanos() - now);
		if (delay > 0) {
			this.next.set(OptionalLong.of(now + delay), 0);
		}
		else {
			notifyListener();
		}
	}

	private void notifyListener() {
		this.scheduled.set(false);
		long before = this.loop.now();
		try {
			this.listener.run();
		}
		finally {
			long after = this.loop.now();
			this.notBefore = after
					+ PAUSE_FACTOR * (after - before + 2 * Math.max(0, after - before - SLOW_CALL.toNanos()));
		}
	}

}
