package dev.sm.storage;

/**
 * Copy of a value that moves from one node to another. The array is not copied; two
 * copies are equal only if they share it.
 *
 * @param kind the format of the bytes
 * @param bytes the value
 * @param expiresAt when the value expires on the source, in milliseconds of the source's
 * own clock, or {@link #NEVER}; only used for comparison
 * @param remaining the remaining TTL when the value was read, in milliseconds, or
 * {@link #NEVER}
 */
public record KeyCopy(Kind kind, byte[] bytes, long expiresAt, long remaining) {

	/** The expiry of values that do not expire. */
	public static final long NEVER = -1;

	/** Format of the bytes of a copy. */
	public enum Kind {

		/** A string, which every type of node accepts. */
		STRING,

		/** A value of another type, as Redis serializes it; only Redis accepts it. */
		REDIS_DUMP

	}

}
