package dev.sm.internal.keyed.sql;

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
		return Sha256.ofText(text);
	}

}
