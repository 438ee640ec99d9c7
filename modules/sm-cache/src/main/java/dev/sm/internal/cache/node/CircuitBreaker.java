package dev.sm.internal.cache.node;

import dev.sm.internal.cache.HealthSettings;
import dev.sm.internal.concurrent.ExponentialBackoff;

/**
 * The circuit breaker of a node. It opens after a number of consecutive failures, so that
 * no caller waits for a node that will not respond. Probes with exponential backoff then
 * decide when it closes again. It has no clock and is not thread-safe:
 * {@link NodeBulkhead} calls it under its lock, and passes the time in nanoseconds.
 */
final class CircuitBreaker {

	enum State {

		/** Closed: operations are sent. */
		CLOSED,

		/** Open: operations are rejected. */
		OPEN,

		/** Half-open: operations are rejected, and a probe is in progress. */
		HALF_OPEN

	}

	/**
	 * If a node fails again within this many of the longest probe intervals, the backoff
	 * keeps growing instead of starting over. So a flapping node is used less and less.
	 */
	private static final int RELAPSE_INTERVALS = 4;

	private final HealthSettings settings;

	private State state = State.CLOSED;

	private int failures;

	private long probeDelay;

	private long probeAt;

	private long closedAt;

	CircuitBreaker(HealthSettings settings) {
		this.settings = settings;
	}

	State state() {
		return this.state;
	}

	/** Returns the number of consecutive operations that have failed. */
	int failures() {
		return this.failures;
	}

	/**
	 * Records the success of an operation. Late responses do not close an open circuit
	 * breaker.
	 */
	void onSuccess() {
		if (this.state == State.CLOSED) {
			this.failures = 0;
		}
	}

	/**
	 * Records the failure of an operation.
	 * @return whether it has opened the circuit breaker
	 */
	boolean failed(long now) {
		this.failures++;
		if (this.state != State.CLOSED || this.failures < this.settings.failures()) {
			return false;
		}
		boolean relapsed = this.probeDelay > 0
				&& now - this.closedAt < RELAPSE_INTERVALS * this.settings.maxProbeInterval().toNanos();
		open(relapsed ? doubledDelay() : this.settings.probeInterval().toNanos(), now);
		return true;
	}

	/**
	 * Becomes half-open if a probe is due.
	 * @return whether the caller must probe the node now
	 */
	boolean tick(long now) {
		if (this.state != State.OPEN || now - this.probeAt < 0) {
			return false;
		}
		this.state = State.HALF_OPEN;
		return true;
	}

	/**
	 * Records the result of a probe.
	 * @param good whether the node responded to it in time
	 */
	void probed(boolean good, long now) {
		if (good) {
			if (this.state != State.CLOSED) {
				this.closedAt = now;
			}
			this.state = State.CLOSED;
			this.failures = 0;
		}
		else if (this.state == State.HALF_OPEN) {
			open(doubledDelay(), now);
		}
	}

	/**
	 * Returns when to call {@link #tick(long)} next, while the circuit breaker is open.
	 */
	long wakeUpAt() {
		return this.probeAt;
	}

	private void open(long delay, long now) {
		this.state = State.OPEN;
		this.probeDelay = delay;
		this.probeAt = now + delay;
	}

	private long doubledDelay() {
		return ExponentialBackoff.delay(this.probeDelay, this.settings.maxProbeInterval().toNanos(), 1);
	}

}
