package dev.sm.internal.storage.memory;

/**
 * A stored value with its expiry. It is immutable, except for the flag that marks it as
 * recently used. That flag only guides eviction, so it needs no synchronization.
 */
final class Item {

	static final long NEVER_MONOTONIC_MILLIS = Long.MAX_VALUE;

	private final byte[] value;

	private final long expiresAtMonotonicMillis;

	private boolean used;

	Item(byte[] value, long expiresAtMonotonicMillis) {
		this.value = value;
		this.expiresAtMonotonicMillis = expiresAtMonotonicMillis;
	}

	byte[] value() {
		return this.value;
	}

	long expiresAtMonotonicMillis() {
		return this.expiresAtMonotonicMillis;
	}

	boolean expired(long nowMonotonicMillis) {
		return this.expiresAtMonotonicMillis <= nowMonotonicMillis;
	}

	void markUsed() {
		if (!this.used) {
			this.used = true;
		}
	}

	/** Clears the flag of recent use, and returns whether it was set. */
	boolean clearUsed() {
		boolean was = this.used;
		this.used = false;
		return was;
	}

}
