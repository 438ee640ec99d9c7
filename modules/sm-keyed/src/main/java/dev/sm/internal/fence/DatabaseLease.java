package dev.sm.internal.fence;

import java.time.Duration;

/**
 * The right to answer from memory, which lasts while the database is known to be the one
 * that the memory was read from. Without it, that is merely unknown, so the memory is
 * kept. Thread-safe.
 */
public interface DatabaseLease {

	/** The lease for a database that is not monitored. */
	DatabaseLease PERMANENT = new DatabaseLease() {

		@Override
		public boolean isValid() {
			return true;
		}

		@Override
		public String whyNotRenewed() {
			return "the database is not monitored";
		}

	};

	boolean isValid();

	/**
	 * Returns how long this thread may wait for a renewal.
	 * @param shortTimeout applies unless the thread can wait for the pool
	 */
	default Duration maxWait(Duration shortTimeout) {
		return shortTimeout;
	}

	/** Returns a clause for an error message, such as "the database is read-only". */
	String whyNotRenewed();

}
