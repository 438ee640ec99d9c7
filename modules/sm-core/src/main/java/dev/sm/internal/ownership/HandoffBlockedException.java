package dev.sm.internal.ownership;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a shard cannot be added yet, because it has to wait for a database. That is
 * not the handler's fault, so sm retries without quarantining the shard.
 */
@SuppressWarnings("serial")
public final class HandoffBlockedException extends Exception {

	/**
	 * Creates an exception.
	 * @param message what the add waits for
	 * @param cause the cause, or {@code null}
	 */
	public HandoffBlockedException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
