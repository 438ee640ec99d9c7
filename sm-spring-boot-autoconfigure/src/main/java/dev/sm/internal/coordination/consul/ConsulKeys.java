package dev.sm.internal.coordination.consul;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * Encoder for keys in Consul. It removes the leading slash, and writes every byte of
 * UTF-8 that is not a letter, a digit, {@code -}, {@code _} or the slash as a comma and
 * two hexadecimal digits. Newer versions of Consul reject all other characters, and
 * endings that look like those of files. Slashes stay, so prefixes still match.
 */
final class ConsulKeys {

	/** A segment that no key has. */
	private static final String UNUSED_SEGMENT = "/,";

	private static final HexFormat HEX = HexFormat.of();

	private ConsulKeys() {
	}

	static String encode(String key) {
		StringBuilder text = new StringBuilder(key.length() + 16);
		byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
		for (int i = 1; i < bytes.length; i++) {
			if (isPlain(bytes[i])) {
				text.append((char) bytes[i]);
			}
			else {
				text.append(',');
				HEX.toHexDigits(text, bytes[i]);
			}
		}
		return text.toString();
	}

	private static boolean isPlain(byte unit) {
		return (unit >= 'a' && unit <= 'z') || (unit >= 'A' && unit <= 'Z') || (unit >= '0' && unit <= '9')
				|| unit == '-' || unit == '_' || unit == '/';
	}

	/**
	 * Decodes a key.
	 * @throws IllegalArgumentException if it was not written by {@link #encode}
	 */
	static String decode(String encoded) {
		byte[] bytes = new byte[encoded.length() + 1];
		int length = 0;
		bytes[length++] = '/';
		for (int i = 0; i < encoded.length(); i++) {
			char unit = encoded.charAt(i);
			if (unit == ',' && i + 2 < encoded.length()) {
				bytes[length++] = (byte) HexFormat.fromHexDigits(encoded, i + 1, i + 3);
				i += 2;
			}
			else if (unit < 0x80 && isPlain((byte) unit)) {
				bytes[length++] = (byte) unit;
			}
			else {
				throw new IllegalArgumentException("'" + encoded + "' is not a key of sm");
			}
		}
		return new String(bytes, 0, length, StandardCharsets.UTF_8);
	}

	/**
	 * Returns a key below another one that never exists. Reading it returns the revision
	 * of the whole store and needs no other permission.
	 */
	static String absentBelow(String key) {
		return encode(key) + UNUSED_SEGMENT;
	}

}
