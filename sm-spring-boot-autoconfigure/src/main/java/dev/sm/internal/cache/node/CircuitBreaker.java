package dev.sm.internal.cache.node;

import dev.sm.internal.cache.HealthSettings;
import dev.sm.internal.concurrent.ExponentialBackoff;

/**
 * Circuit breaker of a node. After a number of consecutive failures it opens, so that no
 * caller waits for a node that will not respond. Then probes with growing delays decide
 * when it closes again. Passive: it receives events together with the monotonic time. Not
 * thread-safe.
 */
final class CircuitBreaker {

	/** State of a circuit breaker. */
	enum State {

		/** Closed: operations are sent. */
		CLOSED,

		/** Open: operations are rejected. */
		OPEN,

		/** Half-open: operations are rejected, and a probe is in progress. */
		HALF_OPEN

	}

	/**
	 * If a node fails again soon after its recovery, its circuit breaker stays open for
	 * longer.
	 */
	private static final int RELAPSE_INTERVALS = 4;

	private final HealthSettings settings;

	private State state = State.CLOSED;

	private int failures;

	private long pause;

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
		boolean again = this.pause > 0
				&& now - this.closedAt < RELAPSE_INTERVALS * this.settings.maxProbeInterval().toNanos();
		open(again ? longer() : this.settings.probeInterval().toNanos(), now);
		return true;
	}

	/**
	 * Called when time has passed.
	 * @return whether to probe the node now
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
			open(longer(), now);
		}
	}

	/**
	 * Returns when to call {@link #tick(long)} next, while the circuit breaker is open.
	 */
	long wakeUpAt() {
		return this.probeAt;
	}

	private void open(long next, long now) {
		this.state = State.OPEN;
		this.pause = next;
		this.probeAt = now + next;
	}

	private long longer() {
		return ExponentialBackoff.delay(this.pause, this.settings.maxProbeInterval().toNanos(), 1);
	}

}
