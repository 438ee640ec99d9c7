package dev.sm.internal.message;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The messages and timers that wait in an inbox, on all instances together, for
 * operators.
 *
 * @param transactional whether the inbox's listener runs in a transaction
 * @param laterTimers how many timers are not due yet
 * @param failures the oldest messages and timers whose delivery has failed, 20 at most
 */
public record InboxStatus(String name, boolean transactional, Backlog backlog, long laterTimers,
		List<Failure> failures) {

	/**
	 * Counts the messages and timers that are due, and have not been handled yet. One
	 * that its listener has postponed does not count, and neither do the messages that
	 * wait behind a postponed message.
	 *
	 * @param due how many there are
	 * @param failing how many of them have had a failed attempt
	 * @param oldest how long the oldest has been due; zero if there is none
	 */
	public record Backlog(long due, long failing, Duration oldest) {
	}

	/**
	 * A message or timer whose delivery has failed, and will be tried again.
	 *
	 * @param timer true for a timer, false for a message
	 * @param due when it first became due
	 * @param attempts how many attempts have failed
	 * @param error the text of the last failure
	 */
	public record Failure(String id, String key, boolean timer, Instant due, int attempts, Instant nextAttempt,
			String error) {

		public Failure withError(String error) {
			return new Failure(this.id, this.key, this.timer, this.due, this.attempts, this.nextAttempt, error);
		}

	}

}
