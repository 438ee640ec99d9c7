package dev.sm.internal.message;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import dev.sm.internal.message.InboxDeliverer.Outcome;
import dev.sm.internal.message.ListeningShards.Ownership;

/**
 * Keeps a message that crashes the process (a poison message) from crashing one owner
 * after another. Every delivery passes through here.
 * <p>
 * If the previous owner of a shard has crashed, the messages that it may have been
 * delivering are <em>suspects</em>. They are marked in the table before they are
 * delivered, and at first run one at a time. Thread-safe.
 */
final class PoisonMessageGuard {

	/**
	 * For how long after the takeover from a crashed owner the suspect messages are
	 * delivered one at a time, so that another crash points to one message.
	 */
	private static final long ISOLATION_MILLIS = Duration.ofSeconds(10).toMillis();

	/**
	 * How long a suspect message waits for other suspects to finish. Then it runs anyway,
	 * so that a slow listener does not hold up all the others.
	 */
	private static final Duration ISOLATION_TIMEOUT = Duration.ofSeconds(1);

	/** Has one permit, which a suspect message holds while it is delivered. */
	private final Semaphore isolation = new Semaphore(1, true);

	private final MessageRetries retries;

	private final Clock clock;

	PoisonMessageGuard(MessageRetries retries, Clock clock) {
		this.retries = retries;
		this.clock = clock;
	}

	/**
	 * Delivers one message or timer, and returns whether it was handled.
	 * @param mayHaveRun whether a previous owner can have been delivering this row when
	 * it crashed. That is so for a key's next timer, for its first message, and for every
	 * message of a batched inbox
	 * @param deleteInGroup see {@link InboxDeliverer#deliver}
	 */
	boolean deliver(DeclaredInbox<?> inbox, StoredMessage row, boolean mayHaveRun, Ownership ownership,
			BooleanSupplier deleteInGroup) {
		boolean suspect = row.hasCrashMarker() || (mayHaveRun && wasDueAtCrash(row, ownership));
		if (!ownership.admits(row.inbox())) {
			return false;
		}
		if (suspect && inIsolation(ownership, this.clock.millis())) {
			return deliverAlone(inbox, row, ownership);
		}
		return inbox.deliverer().deliver(row, ownership.view, suspect, deleteInGroup);
	}

	/**
	 * Delivers a suspect message while no other suspect runs, unless the wait for that
	 * times out. If suspects ran together and one crashed this process too, the harmless
	 * ones would also be delayed for a minute or more.
	 */
	private boolean deliverAlone(DeclaredInbox<?> inbox, StoredMessage message, Ownership ownership) {
		boolean acquired = false;
		try {
			acquired = this.isolation.tryAcquire(ISOLATION_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
			return ownership.admits(message.inbox())
					&& inbox.deliverer().deliver(message, ownership.view, true, () -> false);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			return false;
		}
		finally {
			if (acquired) {
				this.isolation.release();
			}
		}
	}

	/** Whether a row must run by itself, so that another crash would point to it. */
	static boolean forbidsBatch(StoredMessage row, Ownership ownership, long now) {
		return row.hasCrashMarker() || (wasDueAtCrash(row, ownership) && inIsolation(ownership, now));
	}

	Outcome deliverBatch(DeclaredInbox<?> inbox, List<StoredMessage> batch, Ownership ownership) {
		// Messages from before a crash are batched again after the isolation period,
		// since a long backlog would take too long one by one. Mark them first: if this
		// batch crashes the process, the next owner delivers them separately.
		if (batch.stream().anyMatch((row) -> wasDueAtCrash(row, ownership))) {
			this.retries.setCrashMarker(batch);
		}
		return inbox.deliverer().deliverBatch(batch, ownership.view);
	}

	private static boolean wasDueAtCrash(StoredMessage row, Ownership ownership) {
		return row.dueAt() <= ownership.crashedAt;
	}

	/**
	 * Whether the shard was taken over from a crashed owner so recently that suspect
	 * messages still run one at a time.
	 */
	private static boolean inIsolation(Ownership ownership, long now) {
		return now - ISOLATION_MILLIS < ownership.crashedAt;
	}

}
