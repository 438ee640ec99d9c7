package dev.sm.internal.coordination.session;

import java.time.Duration;

/**
 * Validity of one session, by this instance's own clock. Once it has ended, it never
 * becomes valid again, even if a late response arrives. Thread-safe; a check costs two
 * volatile reads.
 */
public final class SessionValidity {

	private final String id;

	private final Duration ttl;

	private final boolean afterLoss;

	private volatile long validUntilNanos;

	private volatile boolean ended;

	SessionValidity(String id, Duration ttl, long validUntilNanos, boolean afterLoss) {
		this.id = id;
		this.ttl = ttl;
		this.validUntilNanos = validUntilNanos;
		this.afterLoss = afterLoss;
	}

	public String id() {
		return this.id;
	}

	/**
	 * Returns the TTL of the session in the store after each renewal. This instance uses
	 * a shorter one.
	 * @return the TTL that the store has granted
	 */
	public Duration ttl() {
		return this.ttl;
	}

	/**
	 * Returns when the session becomes invalid unless it is renewed.
	 * @return an instant of the instance's monotonic clock, in nanoseconds
	 */
	public long validUntilNanos() {
		return this.validUntilNanos;
	}

	/**
	 * Returns the earliest time at which the store may expire the session. Until then no
	 * other instance takes over the shards of this one.
	 * @return an instant of the instance's monotonic clock, in nanoseconds
	 */
	public long earliestExpiryNanos() {
		return this.validUntilNanos + (long) (this.ttl.toNanos() * SessionStateMachine.MARGIN);
	}

	/**
	 * Whether the store has lost an earlier session of this instance that was renewed in
	 * time, less than one TTL ago. Then it may have lost everything.
	 */
	public boolean afterLoss() {
		return this.afterLoss;
	}

	/**
	 * Whether the session is valid. Once this method has returned {@code false}, it
	 * always does, even if a response arrives at the very instant of the end.
	 * @param nowNanos an instant of the instance's monotonic clock, in nanoseconds
	 */
	public boolean checkValidAt(long nowNanos) {
		// Guarantee O1: every check reads the clock, because a frozen JVM misses its
		// timers while other instances take over its shards. The expiry is permanent, so
		// that a late renewal cannot make those shards held again.
		if (nowNanos - this.validUntilNanos >= 0) {
			this.ended = true;
		}
		return !this.ended;
	}

	void extendTo(long validUntilNanos) {
		if (!this.ended && validUntilNanos - this.validUntilNanos > 0) {
			this.validUntilNanos = validUntilNanos;
		}
	}

	void end() {
		this.ended = true;
	}

	@Override
	public String toString() {
		return this.id;
	}

}
