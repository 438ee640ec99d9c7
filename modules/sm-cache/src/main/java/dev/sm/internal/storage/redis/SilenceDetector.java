package dev.sm.internal.storage.redis;

import java.time.Duration;

/**
 * Decides for a {@link Heartbeat} whether a connection is idle, or is silent although a
 * response is due. Any byte counts as a sign of life, so a large value that arrives
 * slowly is not mistaken for silence. Neither is a pause of this JVM, because the
 * detector counts ticks instead of reading a clock. Not thread-safe.
 */
final class SilenceDetector {

	/** What to do with the connection. */
	enum Action {

		/** Leave it as it is. */
		NONE,

		/** It is idle: send a ping, which also keeps firewalls from forgetting it. */
		PING,

		/** It is silent: ask the server on another connection whether it is busy. */
		ASK_SERVER,

		/** It has been silent for the timeout: close it. */
		CLOSE

	}

	private static final long PING_AFTER_MILLIS = 1000;

	/**
	 * The first tick may come right after a write, so it takes two to be sure that a
	 * whole interval has passed.
	 */
	private static final int ASK_AFTER_TICKS = 2;

	private final long timeoutMillis;

	private final long intervalMillis;

	private boolean waiting;

	private long ticks;

	SilenceDetector(Duration timeout) {
		this.timeoutMillis = timeout.toMillis();
		this.intervalMillis = Math.max(50, Math.min(250, this.timeoutMillis / 8));
	}

	/** Returns the milliseconds between two calls of {@link #tick()}. */
	long intervalMillis() {
		return this.intervalMillis;
	}

	void onWrite() {
		if (!this.waiting) {
			this.waiting = true;
			this.ticks = 0;
		}
	}

	void onRead() {
		this.waiting = false;
		this.ticks = 0;
	}

	Action tick() {
		this.ticks++;
		if (!this.waiting) {
			return (this.ticks * this.intervalMillis >= PING_AFTER_MILLIS) ? Action.PING : Action.NONE;
		}
		if ((this.ticks - 1) * this.intervalMillis >= this.timeoutMillis) {
			return Action.CLOSE;
		}
		return (this.ticks == ASK_AFTER_TICKS) ? Action.ASK_SERVER : Action.NONE;
	}

}
