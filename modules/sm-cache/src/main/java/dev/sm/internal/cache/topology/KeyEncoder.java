package dev.sm.internal.cache.topology;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

import dev.sm.coordination.Keys;
import dev.sm.internal.cache.KeyText;
import dev.sm.internal.storage.ByteArrays;
import dev.sm.internal.storage.Utf8;
import dev.sm.internal.text.Unicode;
import dev.sm.storage.ReservedKeys;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * Encoder of the application's keys into the bytes that nodes store. A key is placed as
 * it is stored, including the pool's prefix, so that other clients with the same rules
 * find it on the same node. The prefix cannot contain characters of the hash tag, so it
 * does not hide a key's own tag.
 */
public final class KeyEncoder {

	/** The maximum length of a stored key in bytes. */
	public static final int MAX_BYTES = 64 * 1024;

	private final byte[] prefix;

	private final NestedPools nested;

	/**
	 * Creates the encoder of a pool.
	 * @param nested the pools with longer prefixes on the same nodes. A key that begins
	 * with such a prefix is rejected, because a migration of this pool would not move it
	 */
	public KeyEncoder(String prefix, NestedPools nested) {
		this.prefix = prefix.getBytes(StandardCharsets.UTF_8);
		this.nested = nested;
	}

	/**
	 * Returns the bytes that a node stores.
	 * @throws IllegalArgumentException if the key is null, too long or malformed
	 */
	public byte[] encode(@Nullable String key) {
		Assert.notNull(key, "'key' must not be null");
		checkLength(Keys.bytes(key));
		// Different keys would otherwise share one value.
		Assert.isTrue(Unicode.isWellFormed(key),
				() -> KeyText.of(key) + " must be well-formed (has half a surrogate pair)");
		return encode(key.getBytes(StandardCharsets.UTF_8));
	}

	/**
	 * Returns the bytes that a node stores for a binary key, in an array of their own.
	 * @throws IllegalArgumentException if the key is too long or reserved
	 */
	public byte[] encode(byte[] key) {
		checkLength(key.length);
		byte[] stored = ByteArrays.concat(this.prefix, key);
		ReservedKeys.requireNotReserved(stored);
		String other = this.nested.owner(stored);
		if (other != null) {
			throw new IllegalArgumentException(KeyText.of(Utf8.text(key)) + " begins with the 'key-prefix' of pool '"
					+ other + "', which uses the same nodes. "
					+ "Use another key, or delete that pool's records from the hash 'sm:node' or the table 'sm_record'");
		}
		return stored;
	}

	/**
	 * Returns the application's key, or {@code null} if it is one of sm's or lacks the
	 * pool's prefix.
	 */
	public byte @Nullable [] decode(byte[] stored) {
		return (ByteArrays.startsWith(stored, this.prefix) && !ReservedKeys.isReserved(stored))
				? Arrays.copyOfRange(stored, this.prefix.length, stored.length) : null;
	}

	/**
	 * Returns the application's key for {@link KeyText}, so that its hash does not depend
	 * on the pool's prefix.
	 * @param stored what {@link #encode} has returned
	 */
	public String original(byte[] stored) {
		return Utf8.text(Arrays.copyOfRange(stored, this.prefix.length, stored.length));
	}

	/** Returns a key as text, or {@code null} if it is not UTF-8. */
	public static @Nullable String text(byte[] key) {
		String text = new String(key, StandardCharsets.UTF_8);
		boolean lossy = text.indexOf('\uFFFD') >= 0 && !Arrays.equals(text.getBytes(StandardCharsets.UTF_8), key);
		return lossy ? null : text;
	}

	/** Comes before any copy or hash of the key, which may fill much of the heap. */
	private void checkLength(long keyBytes) {
		long bytes = this.prefix.length + keyBytes;
		if (bytes > MAX_BYTES) {
			throw new IllegalArgumentException(
					"a key must have at most " + MAX_BYTES + " bytes with the pool's prefix (had " + bytes + ")");
		}
	}

}
