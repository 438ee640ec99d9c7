package dev.sm.continuum;

/**
 * Hash tag, which selects the part of a key that is hashed, as in Redis Cluster. This is
 * the part between the first opening character and the next closing one. If there is none
 * or it is empty, the whole key is hashed.
 *
 * @param open the opening character, in ASCII
 * @param close the closing character, in ASCII
 */
record HashTag(byte open, byte close) {

	static HashTag parse(String tag) {
		if (tag.length() != 2 || !tag.chars().allMatch((c) -> c > ' ' && c < 0x7f)) {
			throw new IllegalArgumentException("Hash tag '" + ContinuumSpec.printable(tag)
					+ "' must be two printable ASCII characters, such as {}");
		}
		return new HashTag((byte) tag.charAt(0), (byte) tag.charAt(1));
	}

	long hash(KeyHash hash, byte[] key) {
		int start = find(this.open, key, 0) + 1;
		if (start > 0) {
			int end = find(this.close, key, start);
			if (end > start) {
				return hash.hash(key, start, end - start);
			}
		}
		return hash.hash(key, 0, key.length);
	}

	private static int find(byte wanted, byte[] key, int from) {
		for (int i = from; i < key.length; i++) {
			if (key[i] == wanted) {
				return i;
			}
		}
		return -1;
	}

}
