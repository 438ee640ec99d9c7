package dev.sm.internal.services.keyvalue;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

import dev.sm.coordination.Keys;

import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;

/**
 * Maps the keys and values of HTTP clients to those in the store. All keys lie below
 * {@link #ROOT}, so clients cannot reach sm's own. The store takes only text, so a value
 * that is not valid UTF-8 is stored as Base64. The first character tells which form it
 * is.
 */
public final class KeySpace {

	/** The prefix of all keys that HTTP clients can see. */
	public static final String ROOT = "/sm-http";

	/**
	 * The maximum size of a value in bytes, which fits into a value of the store even as
	 * Base64.
	 */
	static final int MAX_BYTES = 190 * 1024;

	static final String VALUES = ROOT + "/kv";

	static final String LEASES = ROOT + "/leases";

	static final String LEASE_KEYS = ROOT + "/lease-keys";

	private static final char TEXT = 't';

	private static final char BINARY = 'b';

	private KeySpace() {
	}

	/**
	 * Returns the key in the store for a path in a URL.
	 * @param path the path, with or without a leading slash
	 * @throws IllegalArgumentException if it is malformed
	 */
	static String key(String parent, String path) {
		return Keys.check(parent + (path.startsWith("/") ? path : "/" + path));
	}

	static String encode(byte[] bytes) {
		if (bytes.length > MAX_BYTES) {
			throw new ResponseStatusException(HttpStatus.CONTENT_TOO_LARGE,
					"a value must have at most " + MAX_BYTES + " bytes (had at least " + bytes.length + ")");
		}
		try {
			return TEXT + StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
		}
		catch (CharacterCodingException ex) {
			return BINARY + Base64.getEncoder().encodeToString(bytes);
		}
	}

	static byte[] decode(String value) {
		return isText(value) ? text(value).getBytes(StandardCharsets.UTF_8) : Base64.getDecoder().decode(text(value));
	}

	static boolean isText(String value) {
		return value.isEmpty() || value.charAt(0) == TEXT;
	}

	/** Returns a text value as it is, and any other as Base64. */
	static String text(String value) {
		return value.isEmpty() ? value : value.substring(1);
	}

}
