package dev.sm.internal.storage.memory;

import java.util.Arrays;

import dev.sm.internal.storage.ByteArrays;

/**
 * Key in the order of its unsigned bytes, which sorts all keys with the same prefix
 * together.
 *
 * @param array the key, not copied
 */
record Bytes(byte[] array) implements Comparable<Bytes> {

	boolean startsWith(byte[] prefix) {
		return ByteArrays.startsWith(this.array, prefix);
	}

	@Override
	public int compareTo(Bytes other) {
		return Arrays.compareUnsigned(this.array, other.array);
	}

	@Override
	public boolean equals(Object other) {
		return other instanceof Bytes bytes && Arrays.equals(this.array, bytes.array);
	}

	@Override
	public int hashCode() {
		return Arrays.hashCode(this.array);
	}

}
