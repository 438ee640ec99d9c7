package dev.sm.message;

import java.time.Duration;
import java.util.Objects;

/**
 * Thrown by a listener that wants its message or timer again after a delay, as after an
 * HTTP status 429. That is no failure: it counts as no attempt, is not logged, and raises
 * no alert. A message stays the first of its key, so later ones wait behind it. It takes
 * no thread meanwhile, and {@link Inbox#retryNow} ends the wait. The transaction of a
 * listener is rolled back, and the messages of a batch come again one by one. It also
 * counts as the cause of another exception.
 */
@SuppressWarnings("serial")
public class RetryLaterException extends RuntimeException {

	private final Duration delay;

	/**
	 * Creates the exception.
	 * @param delay the least time until the next delivery, by the clock of the key's
	 * owner. Anything below 20 ms counts as that
	 */
	public RetryLaterException(Duration delay) {
		super("Retry after " + delay);
		this.delay = Objects.requireNonNull(delay, "The delay must not be null");
	}

	/**
	 * Returns the least time until the next delivery.
	 * @return the delay as it was given
	 */
	public Duration getDelay() {
		return this.delay;
	}

}
