package dev.sm.internal.message;

/**
 * A message or a timer that is about to be written.
 *
 * @param dueAt in milliseconds since 1970
 * @param trace the headers of the sender's trace, one on each line
 */
record NewMessage(Address to, long dueAt, byte[] payload, String trace) {
}
