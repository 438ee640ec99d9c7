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

	private long probeDelayNanos;

	private long probeAtNanos;

	private long closedAtNanos;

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
	boolean recordFailure(long nowNanos) {
		this.failures++;
		if (this.state != State.CLOSED || this.failures < this.settings.failures()) {
			return false;
		}
		boolean relapsed = this.probeDelayNanos > 0
				&& nowNanos - this.closedAtNanos < RELAPSE_INTERVALS * this.settings.maxProbeInterval().toNanos();
		open(relapsed ? doubledDelayNanos() : this.settings.probeInterval().toNanos(), nowNanos);
		return true;
	}

	/**
	 * Becomes half-open if a probe is due.
	 * @return whether the caller must probe the node now
	 */
	boolean tick(long nowNanos) {
		if (this.state != State.OPEN || nowNanos - this.probeAtNanos < 0) {
			return false;
		}
		this.state = State.HALF_OPEN;
		return true;
	}

	/**
	 * Records the result of a probe.
	 * @param good whether the node responded to it in time
	 */
	void recordProbe(boolean good, long nowNanos) {
		if (good) {
			if (this.state != State.CLOSED) {
				this.closedAtNanos = nowNanos;
			}
			this.state = State.CLOSED;
			this.failures = 0;
		}
		else if (this.state == State.HALF_OPEN) {
			open(doubledDelayNanos(), nowNanos);
		}
	}

	/**
	 * Returns when to call {@link #tick(long)} next, while the circuit breaker is open.
	 */
	long wakeUpAtNanos() {
		return this.probeAtNanos;
	}

	private void open(long delayNanos, long nowNanos) {
		this.state = State.OPEN;
		this.probeDelayNanos = delayNanos;
		this.probeAtNanos = nowNanos + delayNanos;
	}

	private long doubledDelayNanos() {
		return ExponentialBackoff.delay(this.probeDelayNanos, this.settings.maxProbeInterval().toNanos(), 1);
	}

}
