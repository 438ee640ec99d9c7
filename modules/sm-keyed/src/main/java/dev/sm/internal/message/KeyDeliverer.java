package dev.sm.internal.message;

import java.time.Clock;
import java.util.List;

import dev.sm.internal.concurrent.Ticker;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.KeyTaskQueue.KeyTask;
import dev.sm.internal.message.ListeningShards.Ownership;

/**
 * Delivers the rows of one key, one after the other: its next timer if that is due, and
 * then its messages in order. For a row that is not due yet, it asks for a poll.
 * Thread-safe.
 */
final class KeyDeliverer {

	private final PoisonMessageGuard guard;

	private final PollVisibility visibility;

	private final Clock clock;

	private final Ticker ticker;

	private final TaskSchedule schedule;

	KeyDeliverer(PoisonMessageGuard guard, PollVisibility visibility, Clock clock, Ticker ticker,
			TaskSchedule schedule) {
		this.guard = guard;
		this.visibility = visibility;
		this.clock = clock;
		this.ticker = ticker;
		this.schedule = schedule;
	}

	/**
	 * Delivers rows until a message fails or must wait, or the time slice ends. While
	 * further timers are due, they take turns with the messages.
	 * @param rows the key's timers, followed by its messages
	 * @param truncated whether the read has reached its limit, so that the table may have
	 * more messages for the key
	 * @param sliceEnd the ticker's time after which the task stops, to let other keys run
	 * @return whether the key may have more rows to deliver now
	 */
	boolean deliver(DeclaredInbox<?> inbox, KeyTask task, List<StoredMessage> rows, boolean truncated,
			Ownership ownership, long sliceEnd) {
		long now = this.clock.millis();
		boolean timerWaits = deliverNextTimer(inbox, task, rows, ownership, now);
		List<StoredMessage> messages = rows.stream().filter((row) -> !row.isTimer()).toList();
		for (int i = 0; i < messages.size(); i++) {
			StoredMessage message = messages.get(i);
			if (!message.isReady(now)) {
				postponeUntilRetry(task, message, now);
				return timerWaits && ownership.admits(task.inbox());
			}
			boolean last = i == messages.size() - 1;
			boolean mayHaveRun = i == 0 || inbox.kind() == Kind.BATCHED;
			boolean handled = this.guard.deliver(inbox, message, mayHaveRun, ownership,
					() -> last && this.schedule.onlyDeleteLeft(task));
			if (!handled || timerWaits || (!last && this.ticker.nanoTime() > sliceEnd)) {
				return ownership.admits(task.inbox());
			}
		}
		return (truncated || timerWaits) && ownership.admits(task.inbox());
	}

	/**
	 * Delivers the key's first timer, if it is due. A second due timer is left to the
	 * key's next task, which reads it again, because the listener of the first may have
	 * cancelled it.
	 * @return whether a second timer waits for that task
	 */
	private boolean deliverNextTimer(DeclaredInbox<?> inbox, KeyTask task, List<StoredMessage> rows,
			Ownership ownership, long now) {
		List<StoredMessage> timers = rows.stream().filter(StoredMessage::isTimer).toList();
		for (StoredMessage timer : timers) {
			if (!timer.isReady(now)) {
				this.schedule.pollNoLaterThan(task.inbox(), timer.nextAt());
			}
		}
		boolean secondIsDue = timers.size() > 1 && timers.get(1).isReady(now);
		if (timers.isEmpty() || !timers.get(0).isReady(now)) {
			return secondIsDue;
		}
		boolean handled = this.guard.deliver(inbox, timers.get(0), true, ownership,
				() -> rows.size() == 1 && this.schedule.onlyDeleteLeft(task));
		if (!handled) {
			// The timer has failed, or someone else has changed or locked it. A poll
			// finds its retry, and the key's further timers.
			this.schedule.pollNoLaterThan(task.inbox(),
					secondIsDue ? now : this.clock.millis() + FailureRecorder.FIRST_BACKOFF_MILLIS);
		}
		return handled && secondIsDue;
	}

	/**
	 * Asks for a poll at a message's retry, for which the key's later messages must wait.
	 * If a poll has found them, they are hidden from further polls until then.
	 */
	private void postponeUntilRetry(KeyTask task, StoredMessage message, long now) {
		this.schedule.pollNoLaterThan(task.inbox(), message.nextAt());
		if (task.firstDueSeq() != KeyTaskQueue.NEVER) {
			this.visibility.park(task.inbox(), task.hash(), task.firstDueSeq(), now, message.nextAt(),
					Integer.MAX_VALUE);
		}
	}

}
