package dev.sm.internal.storage.memory;

/**
 * Stored value with its expiry. Immutable, except for the flag of recent use, which is
 * only a hint.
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

	void use() {
		if (!this.used) {
			this.used = true;
		}
	}

	/** Clears the flag of recent use. */
	boolean clearUsed() {
		boolean was = this.used;
		this.used = false;
		return was;
	}

}
