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

	/**
	 * Creates the result of an operation that was executed.
	 * @param value the response to its command
	 * @return the result
	 */
	public static StepResult done(Object value) {
		return new StepResult(Kind.DONE, value, null, null);
	}

	/**
	 * Creates the result of an operation that the new node must execute.
	 * @param token the token under which the key has moved, or {@code null} if it has not
	 * @return the result
	 */
	public static StepResult redirect(@Nullable String token) {
		return new StepResult(Kind.REDIRECT, null, token, null);
	}

	/**
	 * Creates the result of an operation that changed nothing.
	 * @param failure the reason
	 * @return the result
	 */
	public static StepResult failed(NodeException failure) {
		return new StepResult(Kind.FAILED, null, null, failure);
	}

	/**
	 * Returns the response to an operation that was executed.
	 * @param <R> the type of the response
	 * @return the response
	 */
	// One step carries commands with different types of response.
	@SuppressWarnings({ "unchecked", "TypeParameterUnusedInFormals" })
	public <R> R response() {
		return (R) Objects.requireNonNull(this.value);
	}

	/** Kind of a result. */
	public enum Kind {

		/** The operation was executed. */
		DONE,

		/** Nothing was done: the new node decides. */
		REDIRECT,

		/** The operation was rejected or failed; nothing was changed. */
		FAILED

	}

}
