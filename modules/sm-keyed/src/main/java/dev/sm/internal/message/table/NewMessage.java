package dev.sm.internal.message.table;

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

	public NewMessage(Address to, long dueAtEpochMillis, byte[] payload, String headers, String context) {
		this(UUID.randomUUID().toString(), to, dueAtEpochMillis, payload, headers, context);
	}

}
