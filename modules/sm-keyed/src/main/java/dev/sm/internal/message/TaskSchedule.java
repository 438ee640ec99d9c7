package dev.sm.internal.message;

import java.util.Optional;
import java.util.function.Supplier;

import dev.sm.internal.message.KeyTaskQueue.KeyTask;
import dev.sm.internal.message.ReadAhead.Read;

/**
 * The operations that a running task needs from the {@link Dispatcher}. Thread-safe.
 */
interface TaskSchedule {

	/**
	 * Requests a poll of an inbox by the given time, in epoch milliseconds on the
	 * application's clock. A time in the past requests a poll as soon as possible.
	 */
	void pollByWallClock(String inbox, long epochMillis);

	/**
	 * Releases the slot of a worker that only has to delete its last row, so that another
	 * key's listener can start. See {@link KeyTaskQueue#releaseWorkerSlot} for the
	 * limits. Returns whether tasks are waiting, in which case it is worth deleting rows
	 * in groups.
	 */
	boolean releaseWorkerSlot(KeyTask task);

	/**
	 * Returns the query that fetches the rows of this task and of the next queued tasks,
	 * and creates it if necessary.
	 * @return see {@link ReadAhead#take}
	 */
	Supplier<Optional<Read>> readAhead(KeyTask task);

}
