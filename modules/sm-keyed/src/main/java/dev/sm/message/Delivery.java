package dev.sm.message;

import java.time.Instant;

import org.jspecify.annotations.Nullable;

/**
 * A message or a timer, as its listener gets it.
 *
 * @param <M> the type of the message
 * @param key the key that it was sent to
 * @param message what was sent
 * @param id unique, and the same in each attempt, so that a receiver can recognize a
 * repetition
 * @param due the time that a timer was set for, or at which a message was sent, in whole
 * milliseconds
 * @param attempt 1 at first, and one more after each time that the listener has failed. A
 * {@link RetryLaterException} does not count
 * @param timer the name of the timer, which is empty if it was set without one;
 * {@code null} for a message
 */
public record Delivery<M>(String key, M message, String id, Instant due, int attempt, @Nullable String timer) {
}
