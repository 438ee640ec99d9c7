package dev.sm.internal.schema;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

import dev.sm.internal.text.Unicode;

/** The hash that stands for a name or a key in stored data. */
public final class Sha256 {

	private Sha256() {
	}

	/** Returns the hash in 64 hexadecimal digits. */
	public static String of(byte[] bytes) {
		try {
			return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
		}
		catch (NoSuchAlgorithmException ex) {
			throw new IllegalStateException("every Java platform has SHA-256", ex);
		}
	}

	/**
	 * Returns the hash of a text's UTF-8 bytes. It finds the rows of a key, and stands
	 * for the key in logs and exceptions.
	 */
	public static String ofText(String text) {
		if (Unicode.isWellFormed(text)) {
			return of(text.getBytes(StandardCharsets.UTF_8));
		}
		// UTF-8 turns each half of a surrogate pair into '?', which would mix up keys.
		// Hash the characters instead, after a byte that UTF-8 never has.
		ByteBuffer characters = ByteBuffer.allocate(1 + 2 * text.length()).put((byte) 0xff);
		characters.asCharBuffer().put(text);
		return of(characters.array());
	}

	/** Returns the first bytes of the hash of a text, in hexadecimal. */
	public static String prefix(String text, int bytes) {
		return of(text.getBytes(StandardCharsets.UTF_8)).substring(0, 2 * bytes);
	}

}
