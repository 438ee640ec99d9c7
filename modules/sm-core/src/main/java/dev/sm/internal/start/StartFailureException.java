package dev.sm.internal.start;

import org.jspecify.annotations.Nullable;

import org.springframework.util.StringUtils;

/**
 * Thrown when the application cannot start because of its configuration. The message
 * describes the problem and contains no secrets.
 */
@SuppressWarnings("serial")
public class StartFailureException extends IllegalStateException {

	private final String action;

	public StartFailureException(String description, String action) {
		this(description, action, null);
	}

	public StartFailureException(String description, String action, @Nullable Throwable cause) {
		super(description, cause);
		this.action = action;
	}

	/** The property or bean to change, and how. */
	public final String getAction() {
		return this.action;
	}

	/** Returns the message of another exception as a sentence, to describe a problem. */
	public static String sentence(Throwable failure) {
		return sentence(String.valueOf(failure.getMessage()));
	}

	protected static String sentence(String text) {
		String message = StringUtils.capitalize(text);
		return message.endsWith(".") ? message : message + ".";
	}

}
