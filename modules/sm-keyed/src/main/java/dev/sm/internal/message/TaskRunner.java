package dev.sm.internal.message;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

import dev.sm.internal.concurrent.Ticker;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.KeyTaskQueue.KeyTask;
import dev.sm.internal.message.ListeningShards.Ownership;
import dev.sm.internal.message.ReadAhead.Read;
import dev.sm.internal.ownership.BackgroundWork.Permit;

/**
 * Runs the tasks of one worker: reads the rows of their keys, takes the permit of their
 * shard, and has the rows delivered. A worker has one task, or several in a batched
 * inbox. There, {@link BatchDeliverer} goes first, and {@link KeyDeliverer} gets the rows
 * that it leaves. Thread-safe.
 */
final class TaskRunner {

	/**
	 * After this many nanoseconds, a task starts no further message, and its key is
	 * queued again. Otherwise a key with a backlog would hold the other keys up.
	 */
	private static final long TIME_SLICE = Duration.ofMillis(50).toNanos();

	/** The most messages that one task reads for its key, in an inbox without batches. */
	private static final int MAX_TASK_MESSAGES = 32;

	private static final int MAX_BATCH_MESSAGES = 100;

	private final MessageTable table;

	private final Clock clock;

	private final ListeningShards shards;

	private final Ticker ticker;

	private final Duration pollInterval;

	private final TaskSchedule schedule;

	private final BatchDeliverer batches;

	private final KeyDeliverer keys;

	TaskRunner(MessageRuntime.Resources resources, ListeningShards shards, Ticker ticker, Duration pollInterval,
			TaskSchedule schedule) {
		this.table = resources.table();
		this.clock = resources.clock();
		this.shards = shards;
		this.ticker = ticker;
		this.pollInterval = pollInterval;
		this.schedule = schedule;
		PoisonMessageGuard guard = new PoisonMessageGuard(this.table.retries(), this.clock);
		this.batches = new BatchDeliverer(guard, this.clock);
		this.keys = new KeyDeliverer(guard, this.table.visibility(), this.clock, ticker, schedule);
	}

	/**
	 * Delivers the rows of the tasks' keys, unless listeners may not run for their shard
	 * here.
	 * @return the tasks whose keys may have more rows to deliver now
	 */
	List<KeyTask> run(DeclaredInbox<?> inbox, List<KeyTask> tasks) {
		int limit = (inbox.kind() == Kind.BATCHED) ? MAX_BATCH_MESSAGES / tasks.size() : MAX_TASK_MESSAGES;
		Read read = readRows(inbox, tasks, limit);
		Map<String, List<StoredMessage>> rows = read.rows();
		Ownership ownership = rows.isEmpty() ? null
				: this.shards.find(rows.values().iterator().next().get(0).key(), read.addCount());
		Permit permit = (ownership != null) ? ownership.tryAcquire(tasks.get(0).inbox()) : null;
		if (ownership == null || permit == null) {
			return List.of();
		}
		try (permit) {
			// The sender of a notice may have used another number of shards, so a key may
			// not belong to this shard. Skip it: a later poll finds its rows.
			rows.values().removeIf((keyRows) -> !ownership.shard.contains(keyRows.get(0).key()));
			return deliver(inbox, tasks, rows, limit, ownership);
		}
	}

	private List<KeyTask> deliver(DeclaredInbox<?> inbox, List<KeyTask> tasks, Map<String, List<StoredMessage>> rows,
			int limit, Ownership ownership) {
		BatchDeliverer.Result batched = this.batches.deliver(inbox, rows.values(), ownership);
		if (batched == null) {
			return List.of();
		}
		// After a failed batch, its rows are delivered one by one without a time limit.
		// Otherwise the one that has caused the failure might not be reached, and would
		// fail the next batch too.
		long sliceEnd = batched.anyFailed() ? KeyTaskQueue.NEVER : this.ticker.nanoTime() + TIME_SLICE;
		List<KeyTask> unfinished = new ArrayList<>();
		for (KeyTask task : tasks) {
			List<StoredMessage> keyRows = rows.getOrDefault(task.hash(), List.of());
			boolean truncated = keyRows.size() == limit;
			boolean moreRows = this.keys.deliver(inbox, task, batched.restOf(keyRows), truncated, ownership, sliceEnd);
			// After timers the key is read again, to find further ones and their retries.
			if (moreRows || batched.hadTimerOf(keyRows)) {
				unfinished.add(task);
			}
		}
		return unfinished;
	}

	/**
	 * Returns a new map with each key's next timers, followed by its first messages.
	 * @param limit the most rows of one key
	 */
	private Read readRows(DeclaredInbox<?> inbox, List<KeyTask> tasks, int limit) {
		boolean batched = inbox.kind() == Kind.BATCHED;
		// Timers take at most half of a key's rows, so that its messages go on too.
		int timerLimit = batched ? limit / 2 : 2;
		Optional<Read> readAhead = batched ? Optional.empty() : this.schedule.readAhead(tasks.get(0)).get();
		Read read = readAhead.orElseGet(() -> read(() -> this.table.reader()
			.read(tasks.get(0).inbox(), tasks.stream().map(KeyTask::hash).toList(), timerLimit, limit,
					this.clock.millis() + this.pollInterval.toMillis())));
		Map<String, List<StoredMessage>> rows = new LinkedHashMap<>(read.rows());
		if (inbox.deliverer().mayHaveLockedTimers()) {
			rows.replaceAll((hash, keyRows) -> withoutLockedTimers(keyRows, timerLimit));
			rows.values().removeIf(List::isEmpty);
		}
		rows.replaceAll((hash, keyRows) -> keyRows.subList(0, Math.min(keyRows.size(), limit)));
		return new Read(read.addCount(), rows);
	}

	/** Runs the query of a {@link ReadAhead}. */
	Read readAll(String inbox, List<String> hashes, int limit) {
		return read(() -> this.table.reader().readAll(inbox, hashes, limit));
	}

	/**
	 * Replaces a key's timers by those that nobody has locked. A locked one would roll
	 * its listener back again and again, and keep the key's later timers waiting.
	 */
	private List<StoredMessage> withoutLockedTimers(List<StoredMessage> rows, int limit) {
		StoredMessage first = rows.get(0);
		long now = this.clock.millis();
		if (!first.isTimer() || !first.isReady(now)) {
			return rows;
		}
		// no notice comes if the transaction that has the lock rolls back
		this.schedule.pollNoLaterThan(first.inbox(), now + FailureRecorder.FIRST_BACKOFF_MILLIS);
		return Stream
			.concat(this.table.reader()
				.readUnlockedTimers(first.inbox(), first.hash(), limit, now + this.pollInterval.toMillis())
				.stream(), rows.stream().filter((row) -> !row.isTimer()))
			.toList();
	}

	/**
	 * Runs a query, unless all shards have left. During a shutdown, the tasks that are
	 * still queued would otherwise meet a closed pool.
	 */
	private Read read(Supplier<Map<String, List<StoredMessage>>> query) {
		return new Read(this.shards.addCount(), this.shards.isEmpty() ? Map.of() : query.get());
	}

}
