package dev.sm.internal.message;

import java.time.Clock;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;

import dev.sm.internal.message.table.ErrorGroups;
import dev.sm.internal.message.table.InboxStatus;
import dev.sm.internal.message.table.InboxWorkers;
import dev.sm.internal.message.table.MessageSearch;
import dev.sm.internal.message.table.MessageSearch.FailingRow;
import dev.sm.internal.message.table.MessageSql;
import dev.sm.internal.message.table.MessageTable;
import dev.sm.internal.message.table.PendingMessages;
import org.jspecify.annotations.Nullable;

import org.springframework.util.Assert;

/**
 * Shows operators the backlog and the failures of one inbox, and retries or discards
 * failing messages for them. Thread-safe.
 */
final class InboxOperations {

	private final String name;

	private final boolean transactional;

	private final AddressFactory addresses;

	private final MessageTable table;

	private final Clock clock;

	private final OwnerNotifier notifier;

	InboxOperations(String name, boolean transactional, MessageRuntime.Resources resources, OwnerNotifier notifier) {
		this.name = name;
		this.transactional = transactional;
		this.addresses = new AddressFactory(name, notifier);
		this.table = resources.table();
		this.clock = resources.clock();
		this.notifier = notifier;
	}

	PendingMessages pending(String key, int offset, int limit) {
		return this.table.operatorQueries()
			.pending(this.name, this.addresses.ofKey(key).hash(), offset, limit, this.clock.millis());
	}

	InboxStatus.Backlog backlog() {
		return this.table.search().backlog(this.name, this.clock.millis());
	}

	InboxStatus status(InboxWorkers workers) {
		long nowEpochMillis = this.clock.millis();
		InboxStatus.Backlog backlog = backlog();
		List<InboxStatus.Failure> failures = List.of();
		ErrorGroups errors = new ErrorGroups();
		MessageSearch search = this.table.search();
		// each search for failures reads the whole backlog again
		if (backlog.failing() > 0) {
			failures = search.failures(this.name, nowEpochMillis);
			search.forEachFailing(this.name, nowEpochMillis, (rows) -> rows.forEach(errors::add));
		}
		boolean mayBeOverdue = backlog.due() > backlog.failing()
				&& backlog.oldest().toMillis() >= InboxStatus.Overdue.MIN_AGE_MILLIS;
		return new InboxStatus(this.name, this.transactional, backlog,
				search.countLaterTimers(this.name, nowEpochMillis), failures, errors.largest(), errors.version(),
				mayBeOverdue ? this.table.operatorQueries().mostOverdue(this.name, nowEpochMillis) : null, workers);
	}

	/** See {@link MessageRuntime#retryOrDiscard}. */
	long retryOrDiscard(Predicate<FailingRow> selection, boolean discard, @Nullable String version) {
		// Choose all rows before the first is changed. Otherwise a discard could take a
		// message that fails only meanwhile, such as the successor of a discarded one.
		LongStream.Builder fingerprints = LongStream.builder();
		forEachChunk(selection, (rows) -> rows.forEach((each) -> fingerprints.add(each.row().fingerprint())));
		long[] chosen = fingerprints.build().sorted().toArray();
		Assert.isTrue(version == null || version.equals(String.valueOf((int) LongStream.of(chosen).sum())),
				"the failing messages have changed since they were shown. Look at them again");
		LongAdder changed = new LongAdder();
		forEachChunk(selection.and((each) -> Arrays.binarySearch(chosen, each.row().fingerprint()) >= 0), (rows) -> {
			changed
				.add(this.table.bulk().retryOrDiscard(this.name, rows.stream().map(FailingRow::row).toList(), discard));
			// A notice costs the owner a query, so many keys are left to the next poll.
			// So is a key that was cut, because its notice finds nothing.
			if (chosen.length <= MessageSql.PAGE) {
				rows.forEach(
						(each) -> this.notifier.notifyOwner(this.addresses.ofKey(each.key()), this.clock.millis()));
			}
		});
		return changed.sum();
	}

	private void forEachChunk(Predicate<FailingRow> selection, Consumer<List<FailingRow>> consumer) {
		this.table.search()
			.forEachFailing(this.name, this.clock.millis(),
					(rows) -> MessageSql.inChunks(rows.stream().filter(selection).toList(), MessageSql.PAGE, consumer));
	}

}
