package dev.sm.internal.storage;

import java.util.Arrays;

/** Helpers for byte arrays, mostly to test and add the prefixes of keys. */
public final class ByteArrays {

	private ByteArrays() {
	}

	public static boolean startsWith(byte[] key, byte[] prefix) {
		return key.length >= prefix.length && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
	}

	public static byte[] concat(byte[] prefix, byte[] key) {
		byte[] all = Arrays.copyOf(prefix, prefix.length + key.length);
		System.arraycopy(key, 0, all, prefix.length, key.length);
		return all;
	}

}
