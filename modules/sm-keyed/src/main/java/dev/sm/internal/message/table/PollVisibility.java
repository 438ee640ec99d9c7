package dev.sm.internal.message.table;

import java.time.Duration;
import java.util.List;

import static dev.sm.internal.message.table.MessageSql.PAGE;
import static dev.sm.internal.message.table.MessageSql.seqIn;

/**
 * Changes which polls find the rows of a key, and from when. Thread-safe.
 */
public final class PollVisibility {

	/**
	 * For how long {@link #park} hides a key's messages from polls, counted from the time
	 * at which polls find the key's last message.
	 */
	static final long PARKED_MILLIS = Duration.ofMinutes(10).toMillis();

	private static final String MESSAGES_TO_PARK = """
			select seq from %s where key_hash = ? and service = ? and inbox = ? and seq >= ?
			  and attempts = 0 and postponed = false and next_at <= ? order by seq limit %s""";

	private static final String MOVE_TO_SHARD = """
			update %s set shard = %s, shard_count = %s where key_hash = ? and service = ? and inbox = ? and %s""";

	private static final String HIDE_UNTIL = """
			update %s set next_at = %s
			where key_hash = ? and service = ? and inbox = ? and %s and attempts = 0 and postponed = false""";

	private final MessageSql sql;

	private final MessageDatabase database;

	PollVisibility(MessageSql sql, MessageDatabase database) {
		this.sql = sql;
		this.database = database;
	}

	/**
	 * Assigns some rows of a key to its shard under the current number of shards. From
	 * then on, only the polls of that shard's owner find them.
	 */
	public void moveTo(FixedShard shard, String inbox, String hash, List<Long> seqs) {
		this.database.update(inbox, hash,
				MOVE_TO_SHARD.formatted(this.sql.byPrimaryKey(), shard.id(), shard.count(), seqIn(seqs)));
	}

	/**
	 * Parks a key's due messages: it moves their {@code next_at} into the future, so that
	 * they no longer fill the pages of polls. The last one is not parked, so that polls
	 * still find the key. {@link MessageReader#read} returns parked messages too, so
	 * their delivery is not delayed.
	 * @param fromSeq the lowest {@code seq} to park
	 * @param lastVisibleAtEpochMillis from when polls are to find the last message
	 * @param limit no further page is parked once this many messages are
	 * @return how many were parked
	 */
	public int park(String inbox, String hash, long fromSeq, long nowEpochMillis, long lastVisibleAtEpochMillis,
			int limit) {
		int parked = 0;
		List<Long> page = List.of(fromSeq);
		do {
			page = this.database.query(MESSAGES_TO_PARK.formatted(this.sql.byPrimaryKey(), PAGE),
					this.sql.keyArgs(inbox, hash, page.get(page.size() - 1), nowEpochMillis),
					(row, number) -> row.getLong(1));
			if (page.size() > 1) {
				hideUntil(inbox, hash, page.subList(0, page.size() - 1), lastVisibleAtEpochMillis + PARKED_MILLIS);
				parked += page.size() - 1;
			}
		}
		while (page.size() == PAGE && parked < limit);
		if (!page.isEmpty() && lastVisibleAtEpochMillis > nowEpochMillis) {
			hideUntil(inbox, hash, List.of(page.get(page.size() - 1)), lastVisibleAtEpochMillis);
		}
		return parked;
	}

	private void hideUntil(String inbox, String hash, List<Long> seqs, long untilEpochMillis) {
		this.database.update(inbox, hash, HIDE_UNTIL.formatted(this.sql.byPrimaryKey(), untilEpochMillis, seqIn(seqs)));
	}

}
