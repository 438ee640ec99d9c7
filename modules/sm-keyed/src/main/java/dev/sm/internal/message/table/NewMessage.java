package dev.sm.internal.message.table;

import java.util.Objects;
import java.util.UUID;

/**
 * A message or a timer that is about to be written to the message table.
 *
 * @param dueAtEpochMillis when it may be delivered, in milliseconds since 1970
 * @param payload the application's message as JSON
 * @param headers the {@link EventType} and the sender's tracing headers, as lines of
 * {@code name:value}
 * @param context the sender's thread-local values, as {@link MessageContext} writes them
 */
public record NewMessage(String id, Address to, long dueAtEpochMillis, byte[] payload, String headers, String context) {

	/** Covers the names and numbers of a row. */
	private static final int OVERHEAD_BYTES = 500;

	public NewMessage(Address to, long dueAtEpochMillis, byte[] payload, String headers, String context) {
		this(UUID.randomUUID().toString(), to, dueAtEpochMillis, payload, headers, context);
	}

	/**
	 * Returns a placeholder that stands for the removal of a timer. It replaces the timer
	 * like any other, and is deleted in the same transaction. So any number of removals
	 * need two statements, and lock their rows in the same order as new timers.
	 */
	public static NewMessage removal(Address timer) {
		return new NewMessage(timer, Long.MAX_VALUE, new byte[0], "", "");
	}

	/** Returns the most bytes that the row can have. */
	public long maxBytes() {
		long characters = (long) this.to.key().length() + Objects.toString(this.to.timer(), "").length();
		return OVERHEAD_BYTES + 3 * characters + this.payload.length + this.headers.length() + this.context.length();
	}

	public boolean isRemoval() {
		return this.payload.length == 0;
	}

}
