package dev.sm.internal.schema;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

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

	/** Returns the first bytes of the hash of a text, in hexadecimal. */
	public static String prefix(String text, int bytes) {
		return of(text.getBytes(StandardCharsets.UTF_8)).substring(0, 2 * bytes);
	}

}
