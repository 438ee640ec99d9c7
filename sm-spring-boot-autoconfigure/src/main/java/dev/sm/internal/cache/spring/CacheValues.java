package dev.sm.internal.cache.spring;

import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.cache.Cache.ValueWrapper;
import org.springframework.cache.support.SimpleValueWrapper;

/**
 * Converter between the values of a cache and the stored bytes. An empty array stands for
 * {@code null}.
 */
final class CacheValues {

	private static final Logger logger = LoggerFactory.getLogger(CacheValues.class);

	private static final byte[] NULL = {};

	private final String cache;

	private final CacheCodec codec;

	private final boolean nullValues;

	private final AtomicBoolean warned = new AtomicBoolean();

	CacheValues(String cache, CacheCodec codec, boolean nullValues) {
		this.cache = cache;
		this.codec = codec;
		this.nullValues = nullValues;
	}

	/**
	 * Encodes a value.
	 * @return the bytes, or {@code null} if the value must not be cached
	 */
	byte @Nullable [] encode(@Nullable Object value) {
		if (value == null) {
			return this.nullValues ? NULL : null;
		}
		return this.codec.encode(value);
	}

	/**
	 * Decodes a value. Bytes that cannot be decoded count as absent, because another
	 * version of the application has written them.
	 * @return the value, or {@code null} if it is absent or cannot be decoded
	 */
	@Nullable ValueWrapper decode(byte @Nullable [] stored) {
		if (stored == null) {
			return null;
		}
		if (stored.length == 0) {
			return new SimpleValueWrapper(null);
		}
		try {
			return new SimpleValueWrapper(this.codec.<Object>decode(stored, Object.class));
		}
		catch (CacheCodecException ex) {
			if (this.warned.compareAndSet(false, true)) {
				logger.warn("Cannot read an entry of cache '{}'; it counts as a miss (logged once): {}", this.cache,
						ex.getMessage());
			}
			return null;
		}
	}

}
