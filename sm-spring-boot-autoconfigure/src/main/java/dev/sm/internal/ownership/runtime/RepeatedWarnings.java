package dev.sm.internal.ownership.runtime;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Filter that lets one warning of a kind through every ten seconds. Warnings are of one
 * kind if they differ only in names and numbers. Not thread-safe.
 */
final class RepeatedWarnings {

	private static final long PAUSE = TimeUnit.SECONDS.toNanos(10);

	private static final int MAX_KINDS = 100;

	private static final Pattern NAMES = Pattern.compile("'[^']*'|\\d+");

	private final Map<String, Long> logged = new HashMap<>();

	/**
	 * Whether a warning is the first of its kind for a while.
	 * @param now the monotonic time in nanoseconds
	 */
	boolean isFirst(String message, long now) {
		String kind = NAMES.matcher(message).replaceAll("");
		this.logged.values().removeIf((at) -> now - at >= PAUSE);
		return this.logged.size() < MAX_KINDS && this.logged.putIfAbsent(kind, now) == null;
	}

}
