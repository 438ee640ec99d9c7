package dev.sm.internal.message;

import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.internal.concurrent.Causes;
import dev.sm.internal.concurrent.ExponentialBackoff;
import dev.sm.internal.concurrent.ThrottledLogger;
import dev.sm.internal.message.table.MessageRetries;
import dev.sm.internal.message.table.StoredMessage;
import dev.sm.message.Inbox;
import dev.sm.message.RetryLaterException;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import static dev.sm.internal.message.UnstoredOutcomeException.store;

/**
 * Decides when a message is delivered again after its listener has failed or postponed
 * it, and stores that in its row. It also logs the failures. Thread-safe.
 */
final class FailureRecorder {

	private static final ThrottledLogger logger = new ThrottledLogger(LoggerFactory.getLogger(Inbox.class),
			Duration.ofMinutes(1));

	static final long FIRST_BACKOFF_MILLIS = Duration.ofSeconds(1).toMillis();

	private static final long MAX_BACKOFF_MILLIS = Duration.ofMinutes(5).toMillis();

	/**
	 * How long a message waits if the process crashes again while it is redelivered after
	 * a crash. The wait doubles with each failed attempt.
	 */
	private static final long FIRST_CRASH_BACKOFF_MILLIS = Duration.ofMinutes(1).toMillis();

	private static final long MAX_CRASH_BACKOFF_MILLIS = Duration.ofMinutes(8).toMillis();

	/**
	 * The shortest time by which a listener can postpone a message. Otherwise one that
	 * keeps throwing {@link RetryLaterException} would run in a busy loop.
	 */
	private static final Duration MIN_DELAY = Duration.ofMillis(20);

	/**
	 * The longest time by which a listener can postpone a message, so that the time of
	 * the retry cannot overflow.
	 */
	private static final Duration MAX_DELAY = Duration.ofDays(365_000);

	private final String name;

	private final AddressFactory addresses;

	private final MessageRetries retries;

	private final Clock clock;

	private final OwnerNotifier notifier;

	FailureRecorder(String name, MessageRuntime.Resources resources, OwnerNotifier notifier) {
		this.name = name;
		this.addresses = new AddressFactory(name, notifier);
		this.retries = resources.table().retries();
		this.clock = resources.clock();
		this.notifier = notifier;
	}

	/**
	 * Counts a failed attempt before a delivery that might crash the process. Returns
	 * false if the row is gone.
	 */
	boolean recordPossibleCrash(StoredMessage message) {
		long retryAtEpochMillis = this.clock.millis() + crashBackoffMillis(message);
		return this.retries.recordFailure(message, StoredMessage.CRASH_MARKER, retryAtEpochMillis);
	}

	/**
	 * Returns how many milliseconds a message waits if its delivery crashes the process.
	 * It includes up to 20% of jitter, derived from the id. Otherwise a harmless message
	 * that ran at the same time as the one that crashes would do so again at each
	 * attempt.
	 */
	private static long crashBackoffMillis(StoredMessage message) {
		long backoffMillis = ExponentialBackoff.delay(FIRST_CRASH_BACKOFF_MILLIS, MAX_CRASH_BACKOFF_MILLIS,
				message.attempts());
		return backoffMillis + Math.floorMod(message.id().hashCode(), backoffMillis / 5);
	}

	void postpone(StoredMessage message, Duration delay) {
		Duration bounded = Collections.min(List.of(MAX_DELAY, Collections.max(List.of(MIN_DELAY, delay))));
		long retryAtEpochMillis = StoredMessage.ceilToEpochMillis(this.clock.instant().plus(bounded));
		store(() -> this.retries.recordPostponement(message, retryAtEpochMillis));
		if (message.isTimer()) {
			// After a postponed message, the dispatcher reads the key again and sees the
			// time of the retry. After a timer it does not, so send it a notice.
			this.notifier.notifyOwner(this.addresses.ofKey(message.key()), retryAtEpochMillis);
		}
	}

	void recordFailure(StoredMessage message, Throwable failure) {
		if (failure instanceof UnreadableMessageException) {
			recordUnreadable(message, Causes.root(failure));
			return;
		}
		// Guarantee M6: the row is kept however often it fails, so that no message is
		// lost. The backoff keeps a failing listener from running in a busy loop.
		long backoffMillis = ExponentialBackoff.delay(FIRST_BACKOFF_MILLIS, MAX_BACKOFF_MILLIS, message.attempts());
		Throwable cause = Causes.root(failure);
		// The first line of the error appears in the key's status, which applications may
		// show to their users. A database's message may quote private data, so move it to
		// the second line.
		String error = Causes.contains(failure, SQLException.class) ? cause.toString().replaceFirst(": ", "\n")
				: cause.toString();
		long retryAtEpochMillis = this.clock.millis() + backoffMillis;
		AtomicBoolean gone = new AtomicBoolean();
		try {
			store(() -> gone.set(!this.retries.recordFailure(message, error, retryAtEpochMillis)));
		}
		finally {
			logger.atLevel(Level.WARN, this.name + cause.getClass() + gone)
				.setCause(failure)
				.log("The listener of inbox '{}' failed in attempt {} of message {}, and {}", this.name,
						message.attempts() + 1, message.id(),
						gone.get() ? "does not get it again: it was handled, replaced, cancelled or discarded meanwhile"
								: "gets it again in " + backoffMillis / 1000 + " s");
		}
	}

	/**
	 * Guarantee S10: a message that waits for another release counts as one failed
	 * attempt at most. A listener that gives up after several would otherwise drop it
	 * untried. Its backoff grows with its age instead.
	 */
	private void recordUnreadable(StoredMessage message, Throwable cause) {
		long ageMillis = this.clock.millis() - message.dueAtEpochMillis();
		long backoffMillis = Math.max(FIRST_BACKOFF_MILLIS, Math.min(MAX_BACKOFF_MILLIS, ageMillis / 4));
		store(() -> this.retries.recordUnreadable(message, cause.toString(), this.clock.millis() + backoffMillis));
		logger.atLevel(Level.WARN, this.name + UnreadableMessageException.class)
			.log("Message {} of inbox '{}' waits for a release that can read it, and is retried in {} s. {}",
					message.id(), this.name, backoffMillis / 1000, cause.getMessage());
	}

	void logBatchFailure(List<StoredMessage> batch, Throwable failure) {
		logger.atLevel(Level.WARN, this.name)
			.log("The listener of inbox '{}' failed for a batch of {} messages, and gets them again one by one: {}",
					this.name, batch.size(), failure.toString());
	}

}
