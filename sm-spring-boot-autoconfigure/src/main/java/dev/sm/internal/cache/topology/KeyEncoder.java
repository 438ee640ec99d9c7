package dev.sm.internal.cache.topology;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

import dev.sm.internal.cache.KeyText;
import dev.sm.storage.ReservedKeys;
import org.jspecify.annotations.Nullable;

/**
 * Encoder of the application's keys into the bytes that nodes store. A key is placed as
 * it is stored, including the pool's prefix, so that other clients with the same rules
 * find it on the same node. The prefix cannot contain characters of the hash tag, so it
 * does not hide a key's own tag.
 */
public final class KeyEncoder {

	/** The maximum length of a stored key in bytes. */
	static final int MAX_BYTES = 64 * 1024;

	private final String prefix;

	public KeyEncoder(String prefix) {
		this.prefix = prefix;
	}

	/**
	 * Returns the bytes that a node stores.
	 * @throws IllegalArgumentException if the key is null, too long or malformed
	 */
	public byte[] encode(@Nullable String key) {
		if (key == null) {
			throw new IllegalArgumentException("'key' must not be null");
		}
		checkSurrogates(key);
		byte[] stored = (this.prefix.isEmpty() ? key : this.prefix.concat(key)).getBytes(StandardCharsets.UTF_8);
		if (stored.length > MAX_BYTES) {
			throw new IllegalArgumentException("key '" + KeyText.abbreviate(key) + "' must have at most " + MAX_BYTES
					+ " bytes with the pool's prefix (had " + stored.length + ")");
		}
		ReservedKeys.refuse(stored);
		return stored;
	}

	/**
	 * Returns the application's key, or {@code null} if it does not belong to this pool:
	 * it lacks the prefix or is not UTF-8.
	 */
	public @Nullable String user(byte[] stored) {
		String key = new String(stored, StandardCharsets.UTF_8);
		boolean lossy = key.indexOf('\uFFFD') >= 0 && !Arrays.equals(key.getBytes(StandardCharsets.UTF_8), stored);
		boolean reserved = ReservedKeys.contains(stored);
		return (lossy || reserved || !key.startsWith(this.prefix)) ? null : key.substring(this.prefix.length());
	}

	private static void checkSurrogates(String key) {
		for (int i = 0; i < key.length(); i++) {
			if (Character.isSurrogate(key.charAt(i))) {
				if (i + 1 == key.length() || !Character.isSurrogatePair(key.charAt(i), key.charAt(i + 1))) {
					throw new IllegalArgumentException("key '" + KeyText.abbreviate(key)
							+ "' must be well-formed (has half a surrogate pair at index " + i + ")");
				}
				i++;
			}
		}
	}

}
