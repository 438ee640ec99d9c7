package dev.sm.internal.message;

import java.time.Clock;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.InboxDeliverer.Outcome;
import dev.sm.internal.message.ListeningShards.ListeningShard;
import dev.sm.internal.message.table.StoredMessage;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the messages and due timers of several keys in a shared transaction, if their
 * inbox is batched. Thread-safe.
 */
final class BatchDeliverer {

	private static final Result NO_BATCHES = new Result(Set.of(), false);

	private final PoisonMessageGuard guard;

	private final Clock clock;

	BatchDeliverer(PoisonMessageGuard guard, Clock clock) {
		this.guard = guard;
		this.clock = clock;
	}

	/**
	 * Delivers the rows that can share a transaction. If a batch fails, its timers are
	 * retried one by one, and its messages are left for the caller to deliver.
	 * @param keys the rows of each key
	 * @return the result, or {@code null} if the shard no longer allows this inbox's
	 * listener to start, in which case the tasks must end
	 */
	@Nullable Result deliver(DeclaredInbox<?> inbox, Collection<List<StoredMessage>> keys, ListeningShard listeningShard) {
		if (inbox.kind() != Kind.BATCHED) {
			return NO_BATCHES;
		}
		Set<StoredMessage> done = new HashSet<>();
		boolean anyFailed = false;
		for (List<StoredMessage> batch : batchesOf(keys, listeningShard)) {
			if (!listeningShard.admits(batch.get(0).inbox())) {
				return null;
			}
			List<StoredMessage> timers = batch.stream().filter(StoredMessage::isTimer).toList();
			Outcome outcome = this.guard.deliverBatch(inbox, batch, listeningShard);
			if (outcome == Outcome.FAILED) {
				anyFailed = true;
				timers.forEach((timer) -> this.guard.deliver(inbox, timer, true, listeningShard, () -> false));
			}
			// The timers of a superseded batch may have been cancelled or replaced. They
			// count as done here, so that the key's next task reads them again.
			done.addAll((outcome == Outcome.HANDLED) ? batch : timers);
		}
		return new Result(done, anyFailed);
	}

	/**
	 * Groups the rows into batches of two or more rows, with one batch for each sender
	 * context (such as a tenant).
	 * <p>
	 * Each key contributes its timers and its messages in order. Both lists end before
	 * the first row that is not due, has a different context than the key's first
	 * eligible row, or must run alone. A row must run alone if it is large, is a retry,
	 * or may have crashed a previous owner (see {@link PoisonMessageGuard#forbidsBatch}).
	 */
	private List<List<StoredMessage>> batchesOf(Collection<List<StoredMessage>> keys, ListeningShard listeningShard) {
		long nowEpochMillis = this.clock.millis();
		Predicate<StoredMessage> mayShare = (row) -> row.isReady(nowEpochMillis)
				&& !mustRunAlone(row, listeningShard, nowEpochMillis);
		Map<String, List<StoredMessage>> batches = new LinkedHashMap<>();
		for (List<StoredMessage> rows : keys) {
			String context = rows.stream().filter(mayShare).map(StoredMessage::context).findFirst().orElse("");
			Predicate<StoredMessage> fits = mayShare.and((row) -> row.context().equals(context));
			List<StoredMessage> batch = batches.computeIfAbsent(context, (same) -> new ArrayList<>());
			rows.stream().filter(StoredMessage::isTimer).takeWhile(fits).forEach(batch::add);
			rows.stream().filter((row) -> !row.isTimer()).takeWhile(fits).forEach(batch::add);
		}
		return batches.values().stream().filter((batch) -> batch.size() > 1).toList();
	}

	private static boolean mustRunAlone(StoredMessage row, ListeningShard listeningShard, long nowEpochMillis) {
		boolean large = row.payload() == null;
		return large || row.isRetry() || PoisonMessageGuard.forbidsBatch(row, listeningShard, nowEpochMillis);
	}

	/**
	 * The result of one worker's batches.
	 *
	 * @param done the rows that this worker must not deliver again
	 * @param anyFailed whether any batch failed and was rolled back
	 */
	record Result(Set<StoredMessage> done, boolean anyFailed) {

		List<StoredMessage> restOf(List<StoredMessage> rows) {
			return rows.stream().filter((row) -> !this.done.contains(row)).toList();
		}

		boolean hadTimerOf(List<StoredMessage> rows) {
			return rows.stream().filter(StoredMessage::isTimer).anyMatch(this.done::contains);
		}

	}

}
