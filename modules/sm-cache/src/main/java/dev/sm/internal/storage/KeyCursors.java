package dev.sm.internal.storage;

import java.util.HexFormat;

/**
 * Cursors for scans that go through keys in sorted order. A cursor consists of a letter
 * for the kind of entry that is scanned, followed by the last key in hexadecimal.
 */
public final class KeyCursors {

	private KeyCursors() {
	}

	public static String after(char kind, byte[] key) {
		return kind + HexFormat.of().formatHex(key);
	}

	/**
	 * Returns the key after which a scan continues. The cursor must not be empty, and is
	 * rejected if it is of another kind.
	 */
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
