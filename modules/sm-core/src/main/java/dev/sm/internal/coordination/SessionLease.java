package dev.sm.internal.coordination;

/**
 * Lease of a session in a store whose state is in this process.
 *
 * @param ttlNanos the TTL after each renewal
 * @param deadlineNanos when the session expires unless it is renewed, by the store's
 * clock
 */
public record SessionLease(long ttlNanos, long deadlineNanos) {

	/**
	 * Renews the lease.
	 * @param nowNanos the time
	 * @return the renewed lease
	 */
	public SessionLease renewed(long nowNanos) {
		return new SessionLease(this.ttlNanos, nowNanos + this.ttlNanos);
	}

}
