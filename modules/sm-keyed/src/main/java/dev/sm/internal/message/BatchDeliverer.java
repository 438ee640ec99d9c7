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
import dev.sm.internal.message.ListeningShards.Ownership;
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
	 * tried one by one, and its messages are left to the caller.
	 * @param keys the rows of each key
	 * @return {@code null} if the shard admits no further listener, so that the tasks
	 * must end
	 */
	@Nullable Result deliver(DeclaredInbox<?> inbox, Collection<List<StoredMessage>> keys, Ownership ownership) {
		if (inbox.kind() != Kind.BATCHED) {
			return NO_BATCHES;
		}
		Set<StoredMessage> done = new HashSet<>();
		boolean anyFailed = false;
		for (List<StoredMessage> batch : batchesOf(keys, ownership)) {
			if (!ownership.admits(batch.get(0).inbox())) {
				return null;
			}
			List<StoredMessage> timers = batch.stream().filter(StoredMessage::isTimer).toList();
			Outcome outcome = this.guard.deliverBatch(inbox, batch, ownership);
			if (outcome == Outcome.FAILED) {
				anyFailed = true;
				timers.forEach((timer) -> this.guard.deliver(inbox, timer, true, ownership, () -> false));
			}
			// The timers of a superseded batch are not tried alone, but read again.
			done.addAll((outcome == Outcome.HANDLED) ? batch : timers);
		}
		return new Result(done, anyFailed);
	}

	/**
	 * Returns groups of two or more rows that can share a transaction, one for each
	 * context. Of each key, these are the due timers and the messages, each up to the
	 * first that must run alone: one that is large, is retried, has the crash marker, or
	 * is a suspect during the isolation period. A row with another context than its key's
	 * first one ends them too.
	 */
	private List<List<StoredMessage>> batchesOf(Collection<List<StoredMessage>> keys, Ownership ownership) {
		long now = this.clock.millis();
		Predicate<StoredMessage> mayShare = (row) -> row.isReady(now) && !mustRunAlone(row, ownership, now);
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

	private static boolean mustRunAlone(StoredMessage row, Ownership ownership, long now) {
		boolean large = row.payload() == null;
		return large || row.isRetry() || PoisonMessageGuard.forbidsBatch(row, ownership, now);
	}

	/**
	 * What the batches of one worker have done.
	 *
	 * @param done the rows that this worker must not deliver again
	 * @param anyFailed whether a batch has failed, and was rolled back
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
