package dev.sm.internal.backplane.connection;

/**
 * A key's newest connection at one instance.
 *
 * @param connection its number at that instance, from 1
 * @param openedAtNanos in nanoseconds of the instance that holds this object
 */
record Location(long connection, long openedAtNanos) {

	/** Stands for a key that has no connection at the instance. */
	static final Location NONE = new Location(0, 0);

	boolean exists() {
		return this.connection != 0;
	}

	boolean isNewerThan(Location other) {
		return exists() && (!other.exists() || this.openedAtNanos > other.openedAtNanos);
	}

}
