package dev.sm.internal.keyed.sql;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

import dev.sm.internal.schema.Sha256;

/** What finds the row of a key, whatever the key's length and the table's collation. */
public final class RowHash {

	private RowHash() {
	}

	/**
	 * Returns the SHA-256 hash of a text's UTF-8 bytes, in 64 hexadecimal digits. It is
	 * stored in the tables, so any change here would hide all existing rows.
	 */
	public static String of(String text) {
		byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
		if (!text.equals(new String(bytes, StandardCharsets.UTF_8))) {
			// UTF-8 turns each half of a surrogate pair into '?', which would mix up
			// keys. Hash the characters instead, after a byte that UTF-8 never has.
			ByteBuffer characters = ByteBuffer.allocate(1 + 2 * text.length()).put((byte) 0xff);
			characters.asCharBuffer().put(text);
			bytes = characters.array();
		}
		return Sha256.of(bytes);
	}

}
