package dev.sm.internal.ownership.runtime;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.internal.coordination.session.EventLoop;

/**
 * Notifier of one listener to changes, on a thread for listeners. One call covers all
 * changes since the last one. A slow listener is called less often, but soon after the
 * last change. Thread-safe.
 */
final class ChangeNotifier {

	private static final int PAUSE = 9;

	/** The duration of a call beyond which the pause grows three times as fast. */
	private static final long SLOW = TimeUnit.MILLISECONDS.toNanos(100);

	/** The time without changes that ends a pause. */
	private static final long QUIET = TimeUnit.SECONDS.toNanos(2);

	private final EventLoop loop;

	private final Runnable listener;

	private final EventLoop.WakeUp next;

	private final AtomicBoolean waiting = new AtomicBoolean();

	private long notBefore;

	private volatile long changedAt;

	ChangeNotifier(EventLoop loop, Runnable listener) {
		this.loop = loop;
		this.listener = listener;
		this.next = loop.wakeUp(this::notifyIfDue);
		this.notBefore = loop.now();
	}

	void changed() {
		this.changedAt = this.loop.now();
		if (this.waiting.compareAndSet(false, true)) {
			this.loop.execute(this::notifyIfDue);
		}
	}

	private void notifyIfDue() {
		long now = this.loop.now();
		long left = Math.min(this.notBefore - now, this.changedAt + QUIET - now);
		if (left > 0) {
			this.next.set(OptionalLong.of(now + left), 0);
		}
		else {
			notifyListener();
		}
	}

	private void notifyListener() {
		this.waiting.set(false);
		long before = this.loop.now();
		try {
			this.listener.run();
		}
		finally {
			long after = this.loop.now();
			this.notBefore = after + PAUSE * (after - before + 2 * Math.max(0, after - before - SLOW));
		}
	}

}
