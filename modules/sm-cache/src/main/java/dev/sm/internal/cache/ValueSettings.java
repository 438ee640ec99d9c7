package dev.sm.internal.cache;

import org.jspecify.annotations.Nullable;

import org.springframework.dao.InvalidDataAccessApiUsageException;

/**
 * Settings for the maximum size and the compression of values. Immutable.
 *
 * @param maxBytes the maximum size of a stored value in bytes, 1 or more, or {@code null}
 * for no limit
 * @param compressAbove the size in bytes above which values are compressed, 0 or more, or
 * {@code null} to disable compression
 */
public record ValueSettings(@Nullable Integer maxBytes, @Nullable Integer compressAbove) {

	/**
	 * Checks the size of an encoded value, and returns the value.
	 * @throws InvalidDataAccessApiUsageException if it is too large
	 */
	public byte[] checkSize(String key, byte[] stored) {
		if (this.maxBytes != null && stored.length > this.maxBytes) {
			throw new InvalidDataAccessApiUsageException("the value of " + KeyText.of(key) + " has " + stored.length
					+ " bytes as it is stored; the pool's 'values.max-size' is " + this.maxBytes);
		}
		return stored;
	}

}
