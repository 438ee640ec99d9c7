package dev.sm.continuum;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * MD5 function, whose digest ketama splits into little-endian words of four bytes.
 */
final class Md5 {

	// one per thread, because creating one takes longer than hashing a key
	private static final ThreadLocal<MessageDigest> DIGESTS = ThreadLocal.withInitial(Md5::create);

	private Md5() {
	}

	private static MessageDigest create() {
		try {
			return MessageDigest.getInstance("MD5");
		}
		catch (NoSuchAlgorithmException ex) {
			throw new IllegalStateException("every JVM must have MD5", ex);
		}
	}

	static byte[] digest(byte[] key, int from, int length) {
		MessageDigest digest = DIGESTS.get();
		digest.update(key, from, length);
		return digest.digest();
	}

	static long first(byte[] key, int from, int length) {
		return word(digest(key, from, length), 0);
	}

	static long word(byte[] digest, int word) {
		return littleEndian(digest, word * 4);
	}

	/** Reads four bytes as an unsigned number. */
	static long littleEndian(byte[] bytes, int at) {
		return (bytes[at] & 0xffL) | (bytes[at + 1] & 0xffL) << 8 | (bytes[at + 2] & 0xffL) << 16
				| (bytes[at + 3] & 0xffL) << 24;
	}

}
