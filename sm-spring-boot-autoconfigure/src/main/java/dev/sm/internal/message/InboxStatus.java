package dev.sm.internal.message;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * What waits in an inbox, on all instances together.
 *
 * @param laterTimers the timers that are not due yet
 * @param failures the oldest messages and timers that fail, 20 at most
 */
public record InboxStatus(String name, boolean transactional, Backlog backlog, long laterTimers,
		List<Failure> failures) {

	/**
	 * The messages and timers that are due, and have not been handled yet. A key that its
	 * listener has postponed does not count.
	 *
	 * @param failing those of them whose listener has thrown
	 * @param oldest how long the oldest has been due; zero if there is none
	 */
	public record Backlog(long due, long failing, Duration oldest) {
	}

	/** A message or timer whose listener has thrown. */
	public record Failure(String id, String key, boolean timer, Instant due, int attempts, Instant nextAttempt,
			String error) {

		public Failure withError(String error) {
			return new Failure(this.id, this.key, this.timer, this.due, this.attempts, this.nextAttempt, error);
		}

	}

}
