package dev.sm.internal.coordination;

/**
 * Lease of a session in a store whose state is in this process.
 *
 * @param ttlNanos the TTL after each renewal
 * @param deadline when the session expires unless it is renewed, by the store's clock
 */
public record SessionLease(long ttlNanos, long deadline) {

	/**
	 * Renews the lease.
	 * @param now the time
	 * @return the renewed lease
	 */
	public SessionLease renewed(long now) {
		return new SessionLease(this.ttlNanos, now + this.ttlNanos);
	}

}
