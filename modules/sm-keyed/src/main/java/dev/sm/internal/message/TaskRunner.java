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

import dev.sm.internal.concurrent.BackgroundScheduler;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.KeyTaskQueue.KeyTask;
import dev.sm.internal.message.ListeningShards.ListeningShard;
import dev.sm.internal.message.ReadAhead.Read;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.internal.message.table.StoredMessage;
import dev.sm.internal.ownership.BackgroundWork.Permit;

/**
 * Runs the tasks of one worker: reads the rows of the tasks' keys, acquires a permit from
 * their shard, and delivers the rows. A worker has one task, or several tasks if the
 * inbox is batched. For a batched inbox, {@link BatchDeliverer} runs first, and
 * {@link KeyDeliverer} delivers the remaining rows. Thread-safe.
 */
final class TaskRunner {

	/**
	 * The time after which a task stops delivering further messages, and its key is
	 * queued again. Otherwise a key with a backlog would block the other keys.
	 */
	private static final long TIME_SLICE_NANOS = Duration.ofMillis(50).toNanos();

	/** The maximum number of rows that one task reads if its inbox is not batched. */
	private static final int MAX_TASK_MESSAGES = 32;

	private static final int MAX_BATCH_MESSAGES = 100;

	private final MessageTable table;

	private final Clock clock;

	private final ListeningShards shards;

	private final BackgroundScheduler scheduler;

	private final Duration pollInterval;

	private final TaskSchedule schedule;

	private final BatchDeliverer batches;

	private final KeyDeliverer keys;

	TaskRunner(MessageRuntime.Resources resources, ListeningShards shards, BackgroundScheduler scheduler,
			Duration pollInterval, TaskSchedule schedule) {
		this.table = resources.table();
		this.clock = resources.clock();
		this.shards = shards;
		this.scheduler = scheduler;
		this.pollInterval = pollInterval;
		this.schedule = schedule;
		PoisonMessageGuard guard = new PoisonMessageGuard(this.table.retries(), this.clock);
		this.batches = new BatchDeliverer(guard, this.clock);
		this.keys = new KeyDeliverer(guard, this.table.visibility(), this.clock, scheduler, schedule);
	}

	/**
	 * Delivers the rows of the tasks' keys. Does nothing if this instance may not
	 * currently run the inbox's listener for their shard.
	 * @return the tasks whose keys may have more rows to deliver now
	 */
	List<KeyTask> run(DeclaredInbox<?> inbox, List<KeyTask> tasks) {
		// Guarantee M8: without a limit on the rows that a task reads, each delivery
		// would become slower as the key's backlog grows.
		int limit = (inbox.kind() == Kind.BATCHED) ? MAX_BATCH_MESSAGES / tasks.size() : MAX_TASK_MESSAGES;
		Read read = readRows(inbox, tasks, limit);
		Map<String, List<StoredMessage>> rows = read.rows();
		ListeningShard listeningShard = rows.isEmpty() ? null
				: this.shards.find(rows.values().iterator().next().get(0).key(), read.addCount());
		// Guarantee O9: a planned move waits for this permit. Otherwise the shard could
		// move while its listener is still running.
		Permit permit = (listeningShard != null) ? listeningShard.tryAcquire(tasks.get(0).inbox()) : null;
		if (listeningShard == null || permit == null) {
			return List.of();
		}
		try (permit) {
			// The sender of a notice may have used a different shard count, so a key may
			// not belong to this shard. Skip such a key. A later poll finds its rows.
			rows.values().removeIf((keyRows) -> !listeningShard.shard.contains(keyRows.get(0).key()));
			return deliver(inbox, tasks, rows, limit, listeningShard);
		}
	}

	private List<KeyTask> deliver(DeclaredInbox<?> inbox, List<KeyTask> tasks, Map<String, List<StoredMessage>> rows,
			int limit, ListeningShard listeningShard) {
		BatchDeliverer.Result batched = this.batches.deliver(inbox, rows.values(), listeningShard);
		if (batched == null) {
			return List.of();
		}
		// The rows of a failed batch are delivered one by one without a time limit.
		// Otherwise the task might end before it reaches the row that caused the failure,
		// and that row would make the next batch fail too.
		long sliceEndNanos = batched.anyFailed() ? KeyTaskQueue.NEVER_NANOS
				: this.scheduler.nanoTime() + TIME_SLICE_NANOS;
		List<KeyTask> unfinished = new ArrayList<>();
		for (KeyTask task : tasks) {
			List<StoredMessage> keyRows = rows.getOrDefault(task.hash(), List.of());
			boolean truncated = keyRows.size() == limit;
			boolean moreRows = this.keys.deliver(inbox, task, batched.restOf(keyRows), truncated, listeningShard,
					sliceEndNanos);
			// If a batch contained timers of this key, read the key again to find its
			// further timers and any retries.
			if (moreRows || batched.hadTimerOf(keyRows)) {
				unfinished.add(task);
			}
		}
		return List.copyOf(unfinished);
	}

	/**
	 * Reads each key's next timers, followed by its first messages. The map in the result
	 * is a new, modifiable map.
	 * @param limit the maximum number of rows per key
	 */
	private Read readRows(DeclaredInbox<?> inbox, List<KeyTask> tasks, int limit) {
		boolean batched = inbox.kind() == Kind.BATCHED;
		// Timers may use at most half of a key's limit, so that they cannot starve the
		// key's messages.
		int timerLimit = batched ? limit / 2 : 2;
		Optional<Read> readAhead = batched ? Optional.empty() : this.schedule.readAhead(tasks.get(0)).get();
		Read read = readAhead.orElseGet(() -> read(() -> this.table.reader()
			.read(tasks.get(0).inbox(), tasks.stream().map(KeyTask::hash).toList(), timerLimit, limit,
					this.clock.millis() + this.pollInterval.toMillis())));
		Map<String, List<StoredMessage>> rows = new LinkedHashMap<>(read.rows());
		if (inbox.deliverer().mayHaveLockedTimers()) {
			rows.replaceAll((hash, keyRows) -> skipLockedTimersAndRequestPoll(keyRows, timerLimit));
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
	 * If a key's first timer is due, replaces the key's timers with the timers that no
	 * transaction has locked, and requests another poll. A locked timer would cause its
	 * listener to be rolled back repeatedly, and would block the key's later timers.
	 */
	private List<StoredMessage> skipLockedTimersAndRequestPoll(List<StoredMessage> rows, int limit) {
		StoredMessage first = rows.get(0);
		long nowEpochMillis = this.clock.millis();
		if (!first.isTimer() || !first.isReady(nowEpochMillis)) {
			return rows;
		}
		// Poll again later, because no notice is sent if the transaction that holds the
		// lock rolls back.
		this.schedule.pollByWallClock(first.inbox(), nowEpochMillis + FailureRecorder.FIRST_BACKOFF_MILLIS);
		return Stream
			.concat(this.table.reader()
				.readUnlockedTimers(first.inbox(), first.hash(), limit, nowEpochMillis + this.pollInterval.toMillis())
				.stream(), rows.stream().filter((row) -> !row.isTimer()))
			.toList();
	}

	/**
	 * Runs a query, unless this instance no longer has any shards. Otherwise tasks that
	 * are still queued during shutdown would use a closed connection pool.
	 */
	private Read read(Supplier<Map<String, List<StoredMessage>>> query) {
		return new Read(this.shards.addCount(), this.shards.isEmpty() ? Map.of() : query.get());
	}

}
