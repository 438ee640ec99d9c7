package dev.sm.internal.storage;

import java.nio.charset.StandardCharsets;

/** Conversion between text and the bytes that nodes store. */
public final class Utf8 {

	private Utf8() {
	}

	public static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	public static String text(byte[] bytes) {
		return new String(bytes, StandardCharsets.UTF_8);
	}

}
