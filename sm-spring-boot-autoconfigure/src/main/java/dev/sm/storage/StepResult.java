package dev.sm.storage;

import java.util.Objects;

import org.jspecify.annotations.Nullable;

/**
 * Result of one operation of a {@link MigrationCommand.Step}.
 *
 * @param kind the kind of the result
 * @param value the response to the operation's command, if it was executed
 * @param token the token under which the key has moved, if the new node must execute the
 * operation; {@code null} if it has not moved
 * @param failure the reason for the failure, or {@code null}
 */
public record StepResult(Kind kind, @Nullable Object value, @Nullable String token, @Nullable NodeException failure) {

	public static StepResult done(Object value) {
		return new StepResult(Kind.DONE, value, null, null);
	}

	public static StepResult redirect(@Nullable String token) {
		return new StepResult(Kind.REDIRECT, null, token, null);
	}

	public static StepResult failed(NodeException failure) {
		return new StepResult(Kind.FAILED, null, null, failure);
	}

	/**
	 * Returns the response to an operation that was executed.
	 * @param <R> the type of the response
	 * @return the response
	 */
	@SuppressWarnings("unchecked")
	public <R> R response() {
		return (R) Objects.requireNonNull(this.value);
	}

	/** Kind of a result. */
	public enum Kind {

		/** The operation was executed. */
		DONE,

		/** Nothing was done: the new node decides (redirect). */
		REDIRECT,

		/** The operation was rejected or failed; nothing was changed. */
		FAILED

	}

}
