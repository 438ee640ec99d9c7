package dev.sm.continuum;

/**
 * Hash functions of libmemcached and twemproxy that process single bytes, and treat bytes
 * from 0x80 upwards as negative numbers.
 */
final class SignedHashes {

	private static final int INIT_32 = 0x811c9dc5;

	private static final int PRIME_32 = 0x1000193;

	private static final long INIT_64 = 0xcbf29ce484222325L;

	private static final long PRIME_64 = 0x100000001b3L;

	private SignedHashes() {
	}

	/**
	 * The one-at-a-time hash by Bob Jenkins.
	 */
	static int oneAtATime(byte[] key, int from, int length) {
		int hash = 0;
		for (int i = from; i < from + length; i++) {
			hash += key[i];
			hash += hash << 10;
			hash ^= hash >>> 6;
		}
		hash += hash << 3;
		hash ^= hash >>> 11;
		hash += hash << 15;
		return hash;
	}

	/**
	 * 64-bit FNV-1, reduced to the lower 32 bits.
	 */
	static int fnv1Of64(byte[] key, int from, int length) {
		long hash = INIT_64;
		for (int i = from; i < from + length; i++) {
			hash = (hash * PRIME_64) ^ key[i];
		}
		return (int) hash;
	}

	/**
	 * FNV-1a with the 64-bit constants reduced to 32 bits.
	 */
	static int fnv1aOf64(byte[] key, int from, int length) {
		int hash = (int) INIT_64;
		for (int i = from; i < from + length; i++) {
			hash = (hash ^ key[i]) * (int) PRIME_64;
		}
		return hash;
	}

	static int fnv1(byte[] key, int from, int length) {
		int hash = INIT_32;
		for (int i = from; i < from + length; i++) {
			hash = (hash * PRIME_32) ^ key[i];
		}
		return hash;
	}

	static int fnv1a(byte[] key, int from, int length) {
		int hash = INIT_32;
		for (int i = from; i < from + length; i++) {
			hash = (hash ^ key[i]) * PRIME_32;
		}
		return hash;
	}

}
