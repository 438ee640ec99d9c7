package dev.sm.internal.jdbc;

import java.util.regex.Pattern;

/**
 * Masks the passwords in the messages of drivers and pools, which may quote a URL. It
 * finds a password by its place, not by its value: masking a word such as "postgres"
 * wherever it occurs would garble the message, and give the password away.
 */
public final class Secrets {

	private static final Pattern PASSWORD = Pattern.compile("(?i)(?<=password=)[^&;\\s]+|(?<=://)[^/\\s]+(?=@)");

	private Secrets() {
	}

	public static String mask(String message) {
		return PASSWORD.matcher(message).replaceAll("***");
	}

}
