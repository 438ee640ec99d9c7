package dev.sm.continuum;

/**
 * The Fowler-Noll-Vo hashes as memcached's clients calculate them. All keep only the
 * lower 32 bits of the 64-bit variants. Those bits depend only on the lower 32 bits of
 * the constants, so every variant is calculated with {@code int}.
 */
enum Fnv {

	FNV1_32(0x811c9dc5, 0x1000193, false), FNV1A_32(0x811c9dc5, 0x1000193, true),

	FNV1_64(0x84222325, 0x1b3, false), FNV1A_64(0x84222325, 0x1b3, true);

	private final int offsetBasis;

	private final int prime;

	private final boolean xorFirst;

	Fnv(int offsetBasis, int prime, boolean xorFirst) {
		this.offsetBasis = offsetBasis;
		this.prime = prime;
		this.xorFirst = xorFirst;
	}

	/** As libmemcached and twemproxy: bytes from 0x80 upwards are negative numbers. */
	long ofSignedBytes(byte[] key, int from, int length) {
		int hash = this.offsetBasis;
		for (int i = from; i < from + length; i++) {
			hash = next(hash, key[i]);
		}
		return Integer.toUnsignedLong(hash);
	}

	/** As spymemcached, which hashes the UTF-16 characters of a key. */
	int ofCharacters(String key) {
		return key.chars().reduce(this.offsetBasis, this::next);
	}

	private int next(int hash, int value) {
		return this.xorFirst ? (hash ^ value) * this.prime : (hash * this.prime) ^ value;
	}

}
