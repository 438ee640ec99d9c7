package dev.sm.internal.ownership;

import java.util.HexFormat;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Prefix in the coordination store that belongs to one context of a test. Each such
 * context owns all shards. So it needs fences of its own in the databases and cache nodes
 * that it shares with the others.
 */
public final class TestPrefix {

	/** For a test that waits, because the store has lost its data. */
	public static final String CLEANUP_ADVICE = "If a test empties the tables or the Redis of the coordination store, "
			+ "set 'sm.coordination.type=local' for it";

	private static final Pattern SUFFIX = Pattern.compile("-test-[0-9a-f]{16}$");

	private TestPrefix() {
	}

	/** Returns a new prefix that begins like the configured one. */
	public static String create(String configured) {
		return configured + "-test-" + HexFormat.of().toHexDigits(UUID.randomUUID().getLeastSignificantBits());
	}

	public static boolean matches(String prefix) {
		return SUFFIX.matcher(prefix).find();
	}

	/** Returns the name of a service in fences: with any other prefix, its own. */
	public static String fencedService(String prefix, String service) {
		Matcher suffix = SUFFIX.matcher(prefix);
		return suffix.find() ? service + suffix.group() : service;
	}

}
