package dev.sm.internal.operations.console;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/**
 * Metrics of a cache node, as this instance sees it. Immutable.
 *
 * @param address its address, without user and password, or {@code null}
 * @param commands the number of commands per second that this instance sends
 * @param p99 the 99th percentile of the command duration, in milliseconds; {@code null}
 * without commands
 */
public record NodeMetrics(String pool, String node, @Nullable String address, double commands, @Nullable Double p99) {

	private static final Pattern ADDRESS = Pattern.compile("//(?:[^/@]*@)?([^/?;@]+)");

	/**
	 * Returns the address in a URL.
	 * @param url the URL, which may have a user and a password
	 * @return host and port, or the scheme if there is no host
	 */
	public static String address(String url) {
		Matcher found = ADDRESS.matcher(url);
		if (found.find()) {
			return found.group(1);
		}
		return url.startsWith("memory:") ? "memory" : "";
	}

}
