package dev.sm.cache;

import org.jspecify.annotations.Nullable;

import org.springframework.dao.InvalidDataAccessResourceUsageException;

/**
 * Thrown when a value cannot be encoded, or when bytes cannot be decoded as the requested
 * type. The message contains the type, never the value.
 */
@SuppressWarnings("serial")
public class CacheCodecException extends InvalidDataAccessResourceUsageException {

	public CacheCodecException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
