package dev.sm.internal.keyed.sql;

import java.util.regex.Pattern;

import dev.sm.internal.schema.Sha256;

/**
 * Converts the name of a shard or a service for use in a table, a directory or a cache
 * pool. These may reject some characters, or ignore case, accents or trailing spaces, so
 * that two different names would otherwise collide.
 */
public final class PortableName {

	private static final Pattern NOT_SHOWN = Pattern.compile("[^A-Za-z0-9._-]");

	private static final int MAX_SHOWN = 100;

	private PortableName() {
	}

	/**
	 * Returns a name such as {@code device-7} as it is, and any other as its readable
	 * part and its hash: {@code Big_Boiler~9f2c...}. The result is ASCII, has at most 200
	 * characters, and cannot be decoded.
	 */
	public static String of(String name) {
		if (isPortable(name)) {
			return name;
		}
		String shown = NOT_SHOWN.matcher(name).replaceAll("_");
		return shown.substring(0, Math.min(shown.length(), MAX_SHOWN)) + "~" + Sha256.prefix(name, 16);
	}

	/**
	 * Whether a name can be used as it is. This avoids a regular expression, because it
	 * runs for every fenced transaction.
	 */
	private static boolean isPortable(String name) {
		for (int i = 0; i < name.length(); i++) {
			char c = name.charAt(i);
			boolean anywhere = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
			if (!anywhere && (i == name.length() - 1 || ".@+".indexOf(c) < 0)) {
				return false;
			}
		}
		return !name.isEmpty();
	}

}
