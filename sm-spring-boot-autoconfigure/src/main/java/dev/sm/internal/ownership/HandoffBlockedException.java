package dev.sm.internal.ownership;

import org.jspecify.annotations.Nullable;

/**
 * Exception of {@link ShardCallback#prepare} or {@link ShardCallback#drop} for a shard
 * whose state cannot be handed over. The shard stays with its owner, and sm tries again
 * later. It still moves if its owner fails or shuts down. An add that throws it waits for
 * a database, and is repeated without a quarantine.
 */
@SuppressWarnings("serial")
public final class HandoffBlockedException extends Exception {

	/**
	 * Creates an exception.
	 * @param message why the state cannot be handed over, and what to do
	 * @param cause the cause, or {@code null}
	 */
	public HandoffBlockedException(String message, @Nullable Throwable cause) {
		super(message, cause);
	}

}
