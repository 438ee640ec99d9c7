package dev.sm.internal.storage;

import java.util.HexFormat;

/**
 * Cursors of scans that go through keys in their order: a letter for what is scanned, and
 * the last key in hexadecimal digits.
 */
public final class KeyCursors {

	private KeyCursors() {
	}

	public static String after(char kind, byte[] key) {
		return kind + HexFormat.of().formatHex(key);
	}

	/** Returns the key of a cursor that is not empty, and rejects one of another kind. */
	public static byte[] lastKey(String node, String cursor, char kind) {
		if (cursor.charAt(0) != kind) {
			throw NodeErrors.unknownCursor(node, cursor, null);
		}
		try {
			return HexFormat.of().parseHex(cursor, 1, cursor.length());
		}
		catch (IllegalArgumentException ex) {
			throw NodeErrors.unknownCursor(node, cursor, ex);
		}
	}

}
