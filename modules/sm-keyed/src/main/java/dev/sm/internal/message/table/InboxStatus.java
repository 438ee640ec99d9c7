package dev.sm.internal.message.table;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import com.fasterxml.jackson.annotation.JsonInclude;
import org.jspecify.annotations.Nullable;

/**
 * The messages and timers that wait in an inbox, on all instances together, for
 * operators.
 *
 * @param transactional whether the inbox's listener runs in a transaction
 * @param laterTimers how many timers are not due yet
 * @param failures the oldest messages and timers whose delivery has failed, 20 at most
 * @param errors the largest groups of failures, 20 at most
 * @param version changes with the set of all failing messages and timers
 * @param overdue {@code null} if no key is overdue
 * @param workers only those of this instance
 */
public record InboxStatus(String name, boolean transactional, Backlog backlog, long laterTimers, List<Failure> failures,
		List<ErrorGroup> errors, int version, @Nullable Overdue overdue, InboxWorkers workers) {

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
	 * @param key at most its first 1,024 characters
	 * @param timer true for a timer, false for a message
	 * @param due when it first became due
	 * @param attempts how many attempts have failed
	 * @param error the text of the last failure
	 */
	@JsonInclude(JsonInclude.Include.ALWAYS)
	public record Failure(String id, @Nullable String key, boolean timer, Instant due, int attempts,
			Instant nextAttempt, String error) {

		public Failure withoutData() {
			return new Failure(this.id, null, this.timer, this.due, this.attempts, this.nextAttempt,
					classOf(this.error));
		}

	}

	/**
	 * The failing messages and timers that have the same error.
	 *
	 * @param group the id by which to retry or discard them
	 * @param error their text, with an asterisk for each word in which they differ
	 * @param version changes when a message joins or leaves the group
	 */
	public record ErrorGroup(String group, String error, long count, int version) {

		/** Leaves out the id too, because that hash would confirm a guess of the text. */
		public ErrorGroup withoutData() {
			return new ErrorGroup("", classOf(this.error), this.count, this.version);
		}

	}

	/**
	 * The key that has waited longest without a failure, as when its listener hangs.
	 *
	 * @param key at most its first 1,024 characters
	 */
	public record Overdue(@Nullable String key, long ageMillis) {

		/** A shorter wait may be a burst or a takeover. */
		public static final long MIN_AGE_MILLIS = 15_000;

	}

	/**
	 * Drops an error's message, which may quote a key, a payload or a row. An exception
	 * with a {@code toString()} of its own, such as a data class, may begin with its
	 * fields instead, so the rest is kept only if it is the name of a class.
	 */
	private static String classOf(String error) {
		String start = error.split("[:\n]", 2)[0];
		boolean harmless = start.matches("[a-z][\\w.]*\\.[A-Z][\\w$]*") || start.equals(StoredMessage.CRASH_MARKER);
		return harmless ? start : "an exception";
	}

}
