package dev.sm.internal.storage.memory;

/**
 * A stored value with its expiry. It is immutable, except for the flag that marks it as
 * recently used. That flag only guides eviction, so it needs no synchronization.
 */
final class Item {

	static final long NEVER = Long.MAX_VALUE;

	private final byte[] value;

	private final long expiresAt;

	private boolean used;

	Item(byte[] value, long expiresAt) {
		this.value = value;
		this.expiresAt = expiresAt;
	}

	byte[] value() {
		return this.value;
	}

	long expiresAt() {
		return this.expiresAt;
	}

	boolean expired(long now) {
		return this.expiresAt <= now;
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
