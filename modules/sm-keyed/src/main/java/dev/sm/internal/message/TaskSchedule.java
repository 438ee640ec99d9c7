package dev.sm.internal.message;

import java.util.Optional;
import java.util.function.Supplier;

import dev.sm.internal.message.KeyTaskQueue.KeyTask;
import dev.sm.internal.message.ReadAhead.Read;

/** What a running task asks of the one who starts tasks and polls. Thread-safe. */
interface TaskSchedule {

	/**
	 * Makes sure that a poll of an inbox starts by a time, given in milliseconds since
	 * 1970 on the application's clock. A time in the past asks for a poll now.
	 */
	void pollNoLaterThan(String inbox, long millis);

	/**
	 * Lets another key's listener start while a worker deletes its last row. Returns
	 * whether keys are waiting, so that it pays to delete rows in groups.
	 */
	boolean onlyDeleteLeft(KeyTask task);

	/**
	 * Finds or plans a query that the task shares with the tasks that come next.
	 * @return see {@link ReadAhead#take}
	 */
	Supplier<Optional<Read>> readAhead(KeyTask task);

}
