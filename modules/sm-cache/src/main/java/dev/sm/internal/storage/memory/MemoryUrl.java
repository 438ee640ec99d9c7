package dev.sm.internal.storage.memory;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

import dev.sm.storage.InvalidNodeException;
import dev.sm.storage.NodeConfig;

/**
 * URL of a memory node.
 *
 * @param name the name under which the node is shared inside the JVM; empty for a private
 * one
 */
record MemoryUrl(String name, long maxEntries) {

	private static final Pattern FORM = Pattern
		.compile("(?i:memory):(?<name>[A-Za-z0-9._-]*)(\\?max-entries=(?<limit>[1-9][0-9]{0,9}))?");

	private static final long DEFAULT_MAX_ENTRIES = 1_000_000;

	static MemoryUrl of(NodeConfig config) {
		Matcher url = FORM.matcher(config.url());
		if (!url.matches()) {
			throw new InvalidNodeException(config.id(),
					"its URL must be 'memory:' (private) or 'memory:NAME' (shared inside this JVM; letters, digits, '.', '_' and '-'),"
							+ " optionally with '?max-entries=N', N from 1 to 9999999999",
					null);
		}
		String limit = url.group("limit");
		return new MemoryUrl(url.group("name"), (limit != null) ? Long.parseLong(limit) : DEFAULT_MAX_ENTRIES);
	}

}
