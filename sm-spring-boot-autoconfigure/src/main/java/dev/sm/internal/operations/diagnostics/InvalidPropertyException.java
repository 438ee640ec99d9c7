package dev.sm.internal.operations.diagnostics;

import org.jspecify.annotations.Nullable;

/** Thrown when the value of a property is invalid. */
@SuppressWarnings("serial")
public final class InvalidPropertyException extends StartFailureException {

	private final String key;

	public InvalidPropertyException(String key, String description, String action) {
		super(description, action, null);
		this.key = key;
	}

	/**
	 * The failure for a value that is out of range.
	 * @param value its value, not a secret, or {@code null} if it is missing
	 * @param expected completes "must be"
	 */
	public static InvalidPropertyException of(String key, @Nullable Object value, String expected) {
		String actual = (value != null) ? "was '" + value + "'" : "is missing";
		return new InvalidPropertyException(key, "'" + key + "' must be " + expected + " (" + actual + ").",
				"Change '" + key + "' so that it is " + expected + ".");
	}

	public String getKey() {
		return this.key;
	}

}
