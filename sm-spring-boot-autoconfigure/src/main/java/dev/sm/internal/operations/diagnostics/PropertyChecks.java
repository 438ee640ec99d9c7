package dev.sm.internal.operations.diagnostics;

import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;

import dev.sm.coordination.Keys;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.boot.ssl.SslBundles;

/**
 * Checks for properties, which throw {@link StartFailureException}. A missing value
 * passes.
 */
public final class PropertyChecks {

	/**
	 * Such names become parts of store keys, of stored documents and of requests to the
	 * endpoint.
	 */
	private static final Pattern POOL_OR_NODE = Pattern.compile("(?!\\.\\.?$)[^/=,\\p{Cntrl}]{1,200}");

	private static final Pattern CONTROL = Pattern.compile("\\p{Cntrl}");

	private PropertyChecks() {
	}

	public static void checkService(String key, String name) {
		require(!name.isBlank() && name.length() <= 200 && name.indexOf('/') < 0 && !name.equals(".")
				&& !name.equals(".."), key, name, "1 to 200 characters without '/'");
		// The name shares a store key with the id of a shard, which may take 600 bytes.
		require(Keys.bytes(name) <= 200 && !CONTROL.matcher(name).find(), key, name,
				"at most 200 bytes of UTF-8, without a control character");
	}

	public static void checkPoolOrNode(String key, String name) {
		require(!name.isBlank() && POOL_OR_NODE.matcher(name).matches(), key, name,
				"named with 1 to 200 characters, none of them '/', '=', ',' or a control character");
	}

	public static void between(String key, @Nullable Number value, int min, int max) {
		require(value == null || (value.doubleValue() >= min && value.doubleValue() <= max), key, value,
				"between " + min + " and " + max);
	}

	public static void positive(String key, @Nullable Integer value) {
		require(value == null || value > 0, key, value, "1 or more");
	}

	public static void positive(String key, @Nullable Duration value) {
		require(value == null || value.compareTo(Duration.ofMillis(1)) >= 0, key, value, "1ms or more");
	}

	public static void notNegative(String key, Duration value) {
		require(!value.isNegative(), key, value, "0s or more");
	}

	/**
	 * Fails the start unless the value is valid.
	 * @param value shown in the message, so never a secret
	 * @param expected completes "must be"
	 */
	public static void require(boolean valid, String key, @Nullable Object value, String expected) {
		if (!valid) {
			throw invalid(key, value, expected);
		}
	}

	/** A duration as users write it, such as {@code 10s}. */
	public static String text(Duration duration) {
		if (duration.toMillis() % 1000 != 0 || duration.isZero()) {
			return duration.isZero() ? "0s" : duration.toMillis() + "ms";
		}
		return (duration.toSeconds() % 60 == 0) ? duration.toMinutes() + "m" : duration.toSeconds() + "s";
	}

	/**
	 * Returns the failure for a value that is out of range.
	 * @param value its value, not a secret, or {@code null} if it is missing
	 * @param expected completes "must be"
	 */
	public static StartFailureException invalid(String key, @Nullable Object value, String expected) {
		Object shown = (value instanceof Duration duration) ? text(duration) : value;
		String actual = (shown != null) ? "was '" + shown + "'" : "is missing";
		return new StartFailureException("'" + key + "' must be " + expected + " (" + actual + ").",
				"Change '" + key + "' so that it is " + expected + ".");
	}

	/**
	 * Returns the bundles, or fails the start if the one that {@code key} names is not
	 * among them.
	 */
	public static SslBundles requireBundle(String key, String bundle, @Nullable SslBundles bundles) {
		List<String> names = (bundles != null) ? bundles.getBundleNames() : List.of();
		if (bundles == null || !names.contains(bundle)) {
			String known = names.isEmpty() ? "none is configured" : "there is " + new TreeSet<>(names);
			throw new StartFailureException(
					"'" + key + "' must be the name of an SSL bundle; " + known + " (was '" + bundle + "').",
					"Configure the bundle '" + bundle + "' below 'spring.ssl.bundle', or correct '" + key + "'.");
		}
		return bundles;
	}

}
