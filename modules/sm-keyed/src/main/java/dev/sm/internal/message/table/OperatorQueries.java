package dev.sm.internal.message.table;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import org.springframework.dao.support.DataAccessUtils;

import static dev.sm.internal.message.table.MessageSql.cut;
import static dev.sm.internal.message.table.MessageSql.text;

/**
 * Reads what operators see of a single key. The counts for a whole inbox are in
 * {@link MessageSearch}. Thread-safe.
 */
public final class OperatorQueries {

	/** Reads more bytes of a payload than the characters that operators see can need. */
	private static final String PENDING_ROWS = """
			select id, timer, timer_name, due_at, attempts, postponed, next_at, nullif(error, '') last_error,
			  substring(payload from 1 for 8004) beginning
			from %s where key_hash = ? and service = ? and inbox = ? and %s order by %s limit ? offset ?""";

	private static final String PENDING_COUNTS = """
			select count(case when seq >= 0 then 1 end), count(case when seq < 0 then 1 end),
			  count(case when seq < 0 and due_at <= ? then 1 end)
			from %s where key_hash = ? and service = ? and inbox = ?""";

	private static final String KEY_OF_HASH = "select substring(entry_key from 1 for 4096) k from %s where key_hash = ? and service = ? and inbox = ? limit 1";

	private final MessageSql sql;

	private final MessageSearch search;

	OperatorQueries(MessageSql sql, MessageSearch search) {
		this.sql = sql;
		this.search = search;
	}

	public InboxStatus.@Nullable Overdue mostOverdue(String inbox, long nowEpochMillis) {
		Map.Entry<String, Long> hashAndAgeMillis = DataAccessUtils
			.singleResult(this.search.mostOverdue(inbox, nowEpochMillis));
		if (hashAndAgeMillis == null) {
			return null;
		}
		// In a backlog that moves, the key's rows may be gone by now.
		List<String> key = this.search.query(KEY_OF_HASH.formatted(this.sql.byPrimaryKey()),
				this.sql.keyArgs(inbox, hashAndAgeMillis.getKey()), (row, number) -> MessageSearch.cutKey(row));
		return new InboxStatus.Overdue(DataAccessUtils.singleResult(key), hashAndAgeMillis.getValue());
	}

	public PendingMessages pending(String inbox, String hash, int offset, int limit, long nowEpochMillis) {
		List<Object> page = this.sql.keyArgs(inbox, hash, limit, offset);
		String messageSql = PENDING_ROWS.formatted(this.sql.byPrimaryKey(), "seq >= 0", "seq");
		String timerSql = PENDING_ROWS.formatted(this.sql.byPrimaryKey(), "seq < 0", "due_at, seq");
		List<PendingMessages.Row> messages = this.search.query(messageSql, page, OperatorQueries::pendingRow);
		List<PendingMessages.Row> timers = this.search.query(timerSql, page, OperatorQueries::pendingRow);
		return this.search
			.query(PENDING_COUNTS.formatted(this.sql.byPrimaryKey()),
					List.of(nowEpochMillis, hash, this.sql.service(), inbox),
					(row, number) -> new PendingMessages(messages, timers, row.getLong(1), row.getLong(2),
							row.getLong(3)))
			.get(0);
	}

	private static PendingMessages.Row pendingRow(ResultSet row, int number) throws SQLException {
		String name = row.getBoolean("timer") ? text(row.getBytes("timer_name")) : null;
		boolean retry = row.getInt("attempts") > 0 || row.getBoolean("postponed");
		String error = row.getString("last_error");
		String payload = text(row.getBytes("beginning"));
		String shown = cut(payload, PendingMessages.MAX_PAYLOAD_LENGTH);
		return new PendingMessages.Row(row.getString("id"), name, Instant.ofEpochMilli(row.getLong("due_at")),
				row.getInt("attempts"), retry ? Instant.ofEpochMilli(row.getLong("next_at")) : null,
				(error != null) ? ErrorText.read(error) : null, shown, shown.length() < payload.length());
	}

}
