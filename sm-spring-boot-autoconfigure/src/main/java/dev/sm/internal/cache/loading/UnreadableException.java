package dev.sm.internal.cache.loading;

import dev.sm.cache.CacheCodecException;

/**
 * Thrown when a stored value cannot be decoded, because another version of the
 * application has written it.
 */
@SuppressWarnings("serial")
final class UnreadableException extends RuntimeException {

	private final transient byte[] value;

	private final CacheCodecException reason;

	UnreadableException(byte[] value, CacheCodecException reason) {
		super(reason);
		this.value = value;
		this.reason = reason;
	}

	/** Returns the value as it is stored. */
	byte[] value() {
		return this.value;
	}

	CacheCodecException reason() {
		return this.reason;
	}

}
