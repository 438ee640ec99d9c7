package dev.sm.message;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * What one key has in an inbox. If its first message waits for a retry, the next attempt
 * and the error are that message's. Otherwise they are those of the timer whose retry
 * comes first.
 *
 * @param waiting how many of its messages have not been handled, including one whose
 * listener is running. Timers do not count
 * @param nextAttempt when the listener is called again after a failure or a
 * {@link RetryLaterException}, or {@code null} if nothing waits for a retry
 * @param lastError the class of the root cause of the last failure, with the first line
 * of its message unless the database has failed, whose errors may quote a row. It is
 * {@code null} if that message or timer has not failed
 * @see Inbox#status(String)
 */
public record KeyStatus(long waiting, @Nullable Instant nextAttempt, @Nullable String lastError) {
}
