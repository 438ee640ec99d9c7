package dev.sm.internal.message;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import dev.sm.internal.message.InboxDeliverer.Outcome;
import dev.sm.internal.message.ListeningShards.ListeningShard;
import dev.sm.internal.message.table.MessageRetries;
import dev.sm.internal.message.table.StoredMessage;

/**
 * Prevents a message that crashes the process (a poison message) from crashing one owner
 * after another. Every delivery passes through this class.
 * <p>
 * If the previous owner of a shard has crashed, the messages that it may have been
 * delivering are called <em>suspects</em>. A suspect is marked in the table before it is
 * delivered. During an isolation period after the takeover, suspects are delivered one at
 * a time. Thread-safe.
 */
final class PoisonMessageGuard {

	/**
	 * The length of the isolation period that follows a takeover from a crashed owner.
	 * During this period, suspect messages are delivered one at a time, so that another
	 * crash can be attributed to a single message.
	 */
	private static final long ISOLATION_MILLIS = Duration.ofSeconds(10).toMillis();

	/**
	 * How long a suspect message waits for other suspects to finish. After this timeout,
	 * the message is delivered anyway, so that one slow listener does not block all other
	 * suspects.
	 */
	private static final Duration ISOLATION_TIMEOUT = Duration.ofSeconds(1);

	/** A single permit, which is held during the delivery of a suspect message. */
	private final Semaphore isolation = new Semaphore(1, true);

	private final MessageRetries retries;

	private final Clock clock;

	PoisonMessageGuard(MessageRetries retries, Clock clock) {
		this.retries = retries;
		this.clock = clock;
	}

	/**
	 * Delivers one message or timer, and returns whether it was handled.
	 * @param mayHaveRun whether a previous owner could have been delivering this row when
	 * it crashed. This is true for a key's next timer, for its first message, and for
	 * every message of a batched inbox
	 * @param deleteInGroup see {@link InboxDeliverer#deliver}
	 */
	boolean deliver(DeclaredInbox<?> inbox, StoredMessage row, boolean mayHaveRun, ListeningShard listeningShard,
			BooleanSupplier deleteInGroup) {
		boolean suspect = row.hasCrashMarker() || (mayHaveRun && wasDueAtCrash(row, listeningShard));
		if (!listeningShard.admits(row.inbox())) {
			return false;
		}
		if (suspect && inIsolation(listeningShard, this.clock.millis())) {
			return deliverAlone(inbox, row, listeningShard);
		}
		return inbox.deliverer().deliver(row, listeningShard.view, suspect, deleteInGroup);
	}

	/**
	 * Waits until no other suspect is being delivered, or until a timeout, and then
	 * delivers a suspect message. If suspects ran concurrently and one of them crashed
	 * this process too, the harmless messages would also be delayed for a minute or more.
	 */
	private boolean deliverAlone(DeclaredInbox<?> inbox, StoredMessage message, ListeningShard listeningShard) {
		boolean acquired = false;
		try {
			acquired = this.isolation.tryAcquire(ISOLATION_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS);
			return listeningShard.admits(message.inbox())
					&& inbox.deliverer().deliver(message, listeningShard.view, true, () -> false);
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

	/**
	 * Returns whether a row must be delivered outside a batch, so that another crash can
	 * be attributed to that row.
	 */
	static boolean forbidsBatch(StoredMessage row, ListeningShard listeningShard, long nowEpochMillis) {
		return row.hasCrashMarker()
				|| (wasDueAtCrash(row, listeningShard) && inIsolation(listeningShard, nowEpochMillis));
	}

	Outcome deliverBatch(DeclaredInbox<?> inbox, List<StoredMessage> batch, ListeningShard listeningShard) {
		// After the isolation period, messages that were due before the crash are batched
		// again, because delivering a long backlog one by one would take too long. Mark
		// the rows first, so that the next owner delivers them separately if this batch
		// crashes the process.
		if (batch.stream().anyMatch((row) -> wasDueAtCrash(row, listeningShard))) {
			this.retries.setCrashMarker(batch);
		}
		return inbox.deliverer().deliverBatch(batch, listeningShard.view);
	}

	private static boolean wasDueAtCrash(StoredMessage row, ListeningShard listeningShard) {
		return row.dueAtEpochMillis() <= listeningShard.crashedAtEpochMillis;
	}

	/**
	 * Whether the shard was taken over from a crashed owner so recently that suspect
	 * messages still run one at a time.
	 */
	private static boolean inIsolation(ListeningShard listeningShard, long nowEpochMillis) {
		return nowEpochMillis - ISOLATION_MILLIS < listeningShard.crashedAtEpochMillis;
	}

}
