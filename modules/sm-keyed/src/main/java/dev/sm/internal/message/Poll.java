package dev.sm.internal.message;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

import dev.sm.internal.message.KeyTaskQueue.KeyTask;
import dev.sm.internal.message.table.FixedShard;
import dev.sm.internal.message.table.MessageSearch.PolledRow;
import dev.sm.internal.message.table.MessageSearch.Section;
import dev.sm.internal.message.table.MessageSql;
import dev.sm.internal.message.table.MessageTable;

/**
 * One search of the message table for the keys in this instance's shards that have due
 * rows. Its results are in its fields, also if it fails halfway.
 * <p>
 * For each inbox it reads a page of timers and a page of messages, shard by shard, and
 * makes sure that the same rows do not fill the next poll's pages again. After a full
 * page, the next poll goes on with the next shard. Rows that were sent under another
 * number of shards, and belong to another instance, get their new shard. The backlogs of
 * keys in a full page are <em>parked</em>: all their messages but the last are hidden
 * from later polls, and are still delivered. Times are milliseconds since 1970.
 */
final class Poll {

	/**
	 * About the most rows that one poll parks. Parking takes time, and timers that come
	 * due meanwhile have to wait for the next poll.
	 */
	private static final int MAX_PARKED_ROWS = 10 * MessageSql.PAGE;

	private static final int MAX_PARKED_KEYS = 20;

	/**
	 * Once the full pages of timers have this many different keys, the poll looks for no
	 * more, because these keep the inbox's listeners busy.
	 */
	private static final int ENOUGH_KEYS = 20;

	/** A task for each key with due rows. In each inbox, those for timers come first. */
	final List<KeyTask> tasks = new ArrayList<>();

	/** The inboxes with a full page, which may have more due rows than were read. */
	final Set<String> inboxesWithMore = new HashSet<>();

	/**
	 * For the inboxes that need another poll, its time: that of the earliest row that is
	 * not due yet, or now if parking has uncovered other rows.
	 */
	final Map<String, Long> nextPollAtEpochMillis = new LinkedHashMap<>();

	int parkedRows;

	private final MessageTable table;

	private final Map<Section, Integer> cursors;

	/** The shards of the inbox that is being searched. */
	private List<FixedShard> shards = List.of();

	private long nowEpochMillis;

	/**
	 * @param cursors for each section whose last page was full, the shard at which that
	 * page ended. Each poll updates the map for the next one
	 */
	Poll(MessageTable table, Map<Section, Integer> cursors) {
		this.table = table;
		this.cursors = cursors;
	}

	/**
	 * Searches the table. Call it once.
	 * @param shardsOfInbox gives the shards to search for an inbox, all under the same
	 * number of shards
	 * @param lookAhead how far into the future to look for rows that come due before the
	 * next regular poll
	 * @param mayPark whether to park the backlogs of the keys in a full page of messages
	 */
	void run(List<String> inboxes, Function<String, List<FixedShard>> shardsOfInbox, long nowEpochMillis,
			Duration lookAhead, boolean mayPark) {
		this.nowEpochMillis = nowEpochMillis;
		if (inboxes.stream().map(shardsOfInbox).allMatch(List::isEmpty)) {
			return;
		}
		for (Section section : this.table.search().sections(inboxes)) {
			this.shards = shardsOfInbox.apply(section.inbox());
			if (this.shards.isEmpty()) {
				continue;
			}
			// Under another number of shards, the stored shard says nothing about the
			// owner.
			List<Integer> ids = (section.shardCount() == this.shards.get(0).count())
					? this.shards.stream().map(FixedShard::id).toList() : section.allShards();
			int cursor = Objects.requireNonNullElse(this.cursors.remove(section), -1);
			Map<Boolean, List<Integer>> afterCursor = ids.stream()
				.collect(Collectors.partitioningBy((id) -> id > cursor));
			for (boolean after : List.of(true, false)) {
				List<Integer> part = afterCursor.getOrDefault(after, List.of());
				if (!part.isEmpty() && !this.cursors.containsKey(section)) {
					search(section, part, lookAhead, mayPark);
				}
			}
		}
	}

	/**
	 * Adds the tasks for some shards of a section, and sets its cursor if rows remain.
	 */
	private void search(Section section, List<Integer> ids, Duration lookAhead, boolean mayPark) {
		Set<String> keys = new HashSet<>();
		List<PolledRow> page;
		// A few keys may fill the page with their timers. The timers of other keys must
		// not wait until those are all handled, so search again without the keys that
		// were found.
		do {
			page = findDueAndPlanNextPoll(section, ids, lookAhead, keys);
			addTasks(section.inbox(), page, mayPark && !section.timers());
			page.forEach((row) -> keys.add(row.hash()));
		}
		while (page.size() == MessageSql.PAGE && section.timers() && keys.size() < ENOUGH_KEYS);
		if (page.size() == MessageSql.PAGE) {
			this.inboxesWithMore.add(section.inbox());
			this.cursors.put(section, page.get(MessageSql.PAGE - 1).storedShard());
		}
	}

	/**
	 * Returns a page of due rows, and records when the earliest of the other rows becomes
	 * due.
	 */
	private List<PolledRow> findDueAndPlanNextPoll(Section section, List<Integer> ids, Duration lookAhead,
			Set<String> skippedKeys) {
		while (true) {
			Long earliestEpochMillis = this.nextPollAtEpochMillis.get(section.inbox());
			long untilEpochMillis = (earliestEpochMillis != null)
					? Math.max(this.nowEpochMillis, earliestEpochMillis - 1)
					: this.nowEpochMillis + lookAhead.toMillis();
			List<PolledRow> rows = this.table.search()
				.poll(section, ids, this.shards.get(0).count(), untilEpochMillis, skippedKeys);
			for (PolledRow row : rows) {
				if (row.nextAtEpochMillis() > this.nowEpochMillis) {
					this.nextPollAtEpochMillis.merge(section.inbox(), row.nextAtEpochMillis(), Math::min);
				}
			}
			List<PolledRow> due = rows.stream()
				.filter((row) -> row.nextAtEpochMillis() <= this.nowEpochMillis)
				.toList();
			// In a full page, rows that are not due yet may hide due ones of later
			// shards. The next query leaves them out, because it ends before the earliest
			// of them.
			if (rows.size() < MessageSql.PAGE || due.size() == rows.size()) {
				return due;
			}
		}
	}

	/**
	 * Adds a task for each key of a page that belongs to one of our shards, oldest first,
	 * and assigns the rows of other keys to their shard.
	 */
	private void addTasks(String inbox, List<PolledRow> page, boolean mayPark) {
		List<List<PolledRow>> rowsOfOurKeys = new ArrayList<>();
		page.stream()
			.sorted(Comparator.comparingLong(PolledRow::nextAtEpochMillis))
			.collect(Collectors.groupingBy(PolledRow::hash, LinkedHashMap::new, Collectors.toList()))
			.forEach((hash, rows) -> {
				FixedShard shard = rows.get(0).shard();
				if (this.shards.contains(shard)) {
					rowsOfOurKeys.add(rows);
					this.tasks.add(new KeyTask(inbox, hash, shard.id(), true, firstMessageSeq(rows)));
				}
				else {
					this.table.visibility().moveTo(shard, inbox, hash, rows.stream().map(PolledRow::seq).toList());
				}
			});
		// Guarantee M8: without parking, every poll would read the same backlog again,
		// and its rows would crowd other keys out of the page.
		if (mayPark && page.size() == MessageSql.PAGE) {
			park(inbox, rowsOfOurKeys);
		}
	}

	/** Parks the backlogs of the keys that have the most rows in a full page. */
	private void park(String inbox, List<List<PolledRow>> keys) {
		keys.sort(Comparator.<List<PolledRow>>comparingInt(List::size).reversed());
		for (List<PolledRow> rows : keys.subList(0, Math.min(keys.size(), MAX_PARKED_KEYS))) {
			if (rows.size() > 1 && this.parkedRows < MAX_PARKED_ROWS) {
				this.parkedRows += this.table.visibility()
					.park(inbox, rows.get(0).hash(), firstMessageSeq(rows), this.nowEpochMillis, this.nowEpochMillis,
							MAX_PARKED_ROWS - this.parkedRows);
			}
		}
		if (this.parkedRows >= MessageSql.PAGE) {
			this.nextPollAtEpochMillis.put(inbox, this.nowEpochMillis);
		}
	}

	/** Returns the lowest sequence number of the messages. Timers have negative ones. */
	private static long firstMessageSeq(List<PolledRow> rows) {
		return rows.stream().mapToLong(PolledRow::seq).filter((seq) -> seq >= 0).min().orElse(KeyTaskQueue.NO_SEQ);
	}

}
