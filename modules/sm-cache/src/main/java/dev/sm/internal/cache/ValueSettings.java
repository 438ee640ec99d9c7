package dev.sm.internal.cache;

import org.jspecify.annotations.Nullable;

import org.springframework.dao.InvalidDataAccessApiUsageException;

/**
 * Settings for the maximum size and the compression of values. Immutable.
 *
 * @param maxBytes the maximum size of a stored value in bytes, 1 or more, or {@code null}
 * for 64 MB
 * @param compressAbove the size in bytes above which values are compressed, 0 or more, or
 * {@code null} to disable compression
 */
public record ValueSettings(@Nullable Integer maxBytes, @Nullable Integer compressAbove) {

	private static final int DEFAULT_MAX_BYTES = 64 * 1024 * 1024;

	/**
	 * Checks the size of an encoded value, and returns the value.
	 * @throws InvalidDataAccessApiUsageException if it is too large
	 */
	public byte[] checkSize(String key, byte[] stored) {
		int limit = (this.maxBytes != null) ? this.maxBytes : DEFAULT_MAX_BYTES;
		if (stored.length > limit) {
			throw new InvalidDataAccessApiUsageException("the value of " + KeyText.of(key) + " has " + stored.length
					+ " bytes as it is stored; the pool's 'values.max-size' is " + limit);
		}
		return stored;
	}

}
