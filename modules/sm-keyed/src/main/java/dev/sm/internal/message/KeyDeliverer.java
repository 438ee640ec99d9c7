package dev.sm.internal.message;

import java.time.Clock;
import java.util.List;

import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.KeyTaskQueue.KeyTask;
import dev.sm.internal.message.ListeningShards.ListeningShard;
import dev.sm.internal.message.table.PollVisibility;
import dev.sm.internal.message.table.StoredMessage;

/**
 * Delivers the rows of one key sequentially: first the key's next timer, if it is due,
 * and then the key's messages in order. If a row is not due yet, a poll is requested for
 * its due time. Thread-safe.
 */
final class KeyDeliverer {

	private final PoisonMessageGuard guard;

	private final PollVisibility visibility;

	private final Clock clock;

	private final BackgroundScheduler scheduler;

	private final TaskSchedule schedule;

	KeyDeliverer(PoisonMessageGuard guard, PollVisibility visibility, Clock clock, BackgroundScheduler scheduler,
			TaskSchedule schedule) {
		this.guard = guard;
		this.visibility = visibility;
		this.clock = clock;
		this.scheduler = scheduler;
		this.schedule = schedule;
	}

	/**
	 * Delivers rows until a message fails or must wait for its retry, or until the time
	 * slice ends. If another timer is due, only one message is delivered, so that timers
	 * and messages alternate.
	 * @param rows the key's timers, followed by its messages
	 * @param truncated whether the query reached its row limit, so that the table may
	 * have more messages for the key
	 * @param sliceEndNanos the time on the scheduler's clock after which the task stops,
	 * to let other keys run
	 * @return whether the key may have more rows to deliver now
	 */
	boolean deliver(DeclaredInbox<?> inbox, KeyTask task, List<StoredMessage> rows, boolean truncated,
			ListeningShard listeningShard, long sliceEndNanos) {
		long nowEpochMillis = this.clock.millis();
		boolean timerWaits = deliverNextTimer(inbox, task, rows, listeningShard, nowEpochMillis);
		List<StoredMessage> messages = rows.stream().filter((row) -> !row.isTimer()).toList();
		for (int i = 0; i < messages.size(); i++) {
			StoredMessage message = messages.get(i);
			if (!message.isReady(nowEpochMillis)) {
				// Guarantee M6: the task ends instead of waiting for the retry. Otherwise
				// a failing message would occupy a worker and delay other keys.
				postponeUntilRetry(task, message, nowEpochMillis);
				return timerWaits && listeningShard.admits(task.inbox());
			}
			boolean last = i == messages.size() - 1;
			boolean mayHaveRun = i == 0 || inbox.kind() == Kind.BATCHED;
			boolean handled = this.guard.deliver(inbox, message, mayHaveRun, listeningShard,
					() -> last && this.schedule.releaseWorkerSlot(task));
			// Guarantee M3: stop after a message that was not handled, because the key's
			// later messages must not overtake it.
			if (!handled || timerWaits || (!last && this.scheduler.nanoTime() > sliceEndNanos)) {
				return listeningShard.admits(task.inbox());
			}
		}
		return (truncated || timerWaits) && listeningShard.admits(task.inbox());
	}

	/**
	 * Delivers the key's first timer, if it is due. A second due timer is left for the
	 * key's next task, which reads that timer again, because the first timer's listener
	 * may have cancelled it.
	 * @return whether a second due timer is waiting for the next task
	 */
	private boolean deliverNextTimer(DeclaredInbox<?> inbox, KeyTask task, List<StoredMessage> rows,
			ListeningShard listeningShard, long nowEpochMillis) {
		List<StoredMessage> timers = rows.stream().filter(StoredMessage::isTimer).toList();
		for (StoredMessage timer : timers) {
			if (!timer.isReady(nowEpochMillis)) {
				this.schedule.pollByWallClock(task.inbox(), timer.nextAtEpochMillis());
			}
		}
		boolean secondIsDue = timers.size() > 1 && timers.get(1).isReady(nowEpochMillis);
		if (timers.isEmpty() || !timers.get(0).isReady(nowEpochMillis)) {
			return secondIsDue;
		}
		boolean handled = this.guard.deliver(inbox, timers.get(0), true, listeningShard,
				() -> rows.size() == 1 && this.schedule.releaseWorkerSlot(task));
		if (!handled) {
			// The listener failed, or another transaction has changed or locked the
			// timer. Request a poll, which finds the retry and the key's further timers.
			this.schedule.pollByWallClock(task.inbox(),
					secondIsDue ? nowEpochMillis : this.clock.millis() + FailureRecorder.FIRST_BACKOFF_MILLIS);
		}
		return handled && secondIsDue;
	}

	/**
	 * Requests a poll for the time of a message's retry. The key's later messages must
	 * wait for that retry. If a poll found them, they are parked (hidden from polls), so
	 * that polls do not keep finding the key in the meantime.
	 */
	private void postponeUntilRetry(KeyTask task, StoredMessage message, long nowEpochMillis) {
		this.schedule.pollByWallClock(task.inbox(), message.nextAtEpochMillis());
		if (task.firstDueSeq() != KeyTaskQueue.NO_SEQ) {
			this.visibility.park(task.inbox(), task.hash(), task.firstDueSeq(), nowEpochMillis,
					message.nextAtEpochMillis(), Integer.MAX_VALUE);
		}
	}

}
