package dev.sm.manager.runtime;

import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.membership.EventLoopDriver;

/**
 * Notifier of one listener to changes, on a thread for listeners. One call covers all
 * changes since the last one. A slow listener is called less often. Thread-safe.
 */
final class ChangeNotifier {

	private static final int PAUSE = 9;

	private final EventLoopDriver loop;

	private final Runnable listener;

	private final EventLoopDriver.WakeUp next;

	private final AtomicBoolean waiting = new AtomicBoolean();

	private long notBefore;

	ChangeNotifier(EventLoopDriver loop, Runnable listener) {
		this.loop = loop;
		this.listener = listener;
		this.next = loop.wakeUp(this::tell);
		this.notBefore = loop.now();
	}

	void changed() {
		if (this.waiting.compareAndSet(false, true)) {
			this.loop.execute(() -> this.next.set(OptionalLong.of(this.notBefore), 0));
		}
	}

	private void tell() {
		this.waiting.set(false);
		long before = this.loop.now();
		try {
			this.listener.run();
		}
		finally {
			long after = this.loop.now();
			this.notBefore = after + PAUSE * (after - before);
		}
	}

}
