package dev.sm.internal.message.table;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.keyed.sql.IndexedStatements;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowMapper;
import org.springframework.util.StringUtils;

/**
 * The queries that search an inbox's rows without knowing their keys: polls, and counts
 * for operators. They use the index on service, inbox, {@code timer},
 * {@code shard_count}, {@code shard} and {@code next_at}, with one probe for each shard.
 * So a poll reads neither the rows of other instances nor timers that lie far in the
 * future. Times are milliseconds since 1970. Thread-safe.
 * <p>
 * The condition {@code shard_count > 0} in these queries is always true. On PostgreSQL it
 * is the predicate of the index, which keeps the statements for one key from choosing it.
 */
public final class MessageSearch {

	private static final int TIMEOUT_SECONDS = 10;

	/** Counts for operators stop at this many rows of a kind. */
	private static final int MAX_COUNTED = 1_000_000;

	private static final String NEXT_SECTION = """
			(select %s, shard_count from %s
			 where service = ? and inbox = ? and timer = %s and shard_count > 0 and shard_count >= ? %s limit 1)""";

	private static final String ALL_MESSAGES = """
			select %s from %s where service = ? and inbox = ? and timer = false and shard_count > 0 limit %s""";

	private static final String ROWS_OF_SHARDS = """
			select %1$s from %2$s where service = ? and inbox = ? and timer = %3$s and shard_count > 0
			  and shard_count = ? and shard in (%4$s) and next_at <= ? %5$s
			order by shard, next_at limit %6$s""";

	/** The same for PostgreSQL, which might treat a list of shards as a mere filter. */
	private static final String ROWS_OF_SHARDS_LATERAL = """
			select r.* from unnest(cast('{%4$s}' as int[])) s, lateral (
			  select %1$s from %2$s where service = ? and inbox = ? and timer = %3$s and shard_count > 0
			    and shard_count = ? and shard = s and next_at <= ? %5$s
			  order by next_at limit %6$s) r
			limit %6$s""";

	private static final String POLLED_COLUMNS = "key_hash, seq, next_at, shard, case when shard_count <> %s then "
			+ MessageSql.SHORT_KEY + " end";

	/**
	 * Each group is one timer, or the messages of one key. Unlike a subquery for the
	 * postponed keys, this reads each row once under any plan.
	 */
	private static final String BACKLOG = """
			select sum(due), sum(failing), min(oldest) from (
			  select count(*) due, count(case when attempts > 0 then 1 end) failing, min(due_at) oldest
			  from (%s) d where due_at <= ? group by key_hash, least(seq, 0)
			  having count(case when postponed = true and next_at > ? then 1 end) = 0) g""";

	/** The groups are those of {@link #BACKLOG}. */
	private static final String MOST_OVERDUE = """
			select key_hash, min(due_at) oldest from (%s) d where due_at <= ? group by key_hash, least(seq, 0)
			having min(due_at) <= ? and count(case when attempts > 0 or postponed = true then 1 end) = 0
			order by oldest limit 1""";

	/** Matches the rows whose last attempt has failed. */
	static final String FAILING = "and attempts > 0 and postponed = false";

	private static final String FAILURES = """
			select * from (%s) d where due_at <= ? and attempts > 0 and postponed = false order by due_at limit 20""";

	private static final int MAX_KEY_LENGTH = 1024;

	/** Has enough bytes of the key for {@link #MAX_KEY_LENGTH} characters. */
	private static final String FAILURE_COLUMNS = "id, substring(entry_key from 1 for 4096) k, timer, due_at, attempts, next_at, error, postponed";

	private static final String FAILING_COLUMNS = "key_hash, seq, id, substring(entry_key from 1 for 4096) k, coalesce(error, '') e";

	/** The failing rows of a section are read with at most this many queries. */
	private static final int PARTS = 32;

	/**
	 * Further failing rows of a part are neither counted in their group, nor retried or
	 * discarded by the same request.
	 */
	private static final int MAX_ROWS_OF_PART = 50_000;

	private static final String LATER_TIMERS = """
			select count(*) from (select 1 one from %s
			  where service = ? and inbox = ? and timer = true and shard_count > 0 and due_at > ? limit %s) r""";

	private final JdbcTemplate jdbc;

	private final String table;

	private final String service;

	private final Dialect dialect;

	private final String rowsOfShards;

	private final MessageReader reader;

	/**
	 * @param table the table's name, with a hint for the index if the database has hints
	 * @param lateralJoins whether to use PostgreSQL's lateral joins
	 */
	MessageSearch(JdbcTemplate jdbc, String table, String service, Dialect dialect, boolean lateralJoins,
			MessageReader reader) {
		this.reader = reader;
		this.dialect = dialect;
		this.jdbc = jdbc;
		this.table = table;
		this.service = service;
		this.rowsOfShards = lateralJoins ? ROWS_OF_SHARDS_LATERAL : ROWS_OF_SHARDS;
	}

	/**
	 * Returns the sections of some inboxes that have rows, those with timers first. It
	 * jumps through the index, so that empty inboxes cost one statement together.
	 */
	public List<Section> sections(List<String> inboxes) {
		List<Section> all = new ArrayList<>();
		List<Section> found = inboxes.stream()
			.flatMap((inbox) -> Stream.of(new Section(inbox, true, 0), new Section(inbox, false, 0)))
			.toList();
		while (!found.isEmpty()) {
			found = nextSections(found);
			all.addAll(found);
		}
		all.sort(Comparator.comparing(Section::timers).reversed());
		return all;
	}

	/**
	 * Returns, for each section, the one with the next higher number of shards, if any.
	 */
	private List<Section> nextSections(List<Section> sections) {
		List<String> queries = new ArrayList<>();
		List<Object> parameters = new ArrayList<>();
		for (Section section : sections) {
			queries.add(NEXT_SECTION.formatted(queries.size(), this.table, section.timers(),
					this.dialect.orderBy("service, inbox, timer", "shard_count")));
			Collections.addAll(parameters, this.service, section.inbox(), section.shardCount() + 1);
		}
		return query(String.join(" union all ", queries), parameters, (row, number) -> {
			Section previous = sections.get(row.getInt(1));
			return new Section(previous.inbox(), previous.timers(), row.getInt(2));
		});
	}

	/**
	 * Reads one page of a section, ordered by shard, and then by {@code next_at}.
	 * @param shards ids under the section's number of shards, in ascending order
	 * @param count the current number of shards
	 * @param untilEpochMillis rows whose {@code next_at} is later are left out
	 * @param skipped the hashes of keys to leave out
	 */
	public List<PolledRow> poll(Section section, List<Integer> shards, int count, long untilEpochMillis,
			Collection<String> skipped) {
		String sql = rowsOfShards(POLLED_COLUMNS.formatted(count), section, shards,
				" and key_hash <> ?".repeat(skipped.size()), MessageSql.PAGE);
		List<Object> parameters = new ArrayList<>(
				List.of(this.service, section.inbox(), section.shardCount(), untilEpochMillis));
		parameters.addAll(skipped);
		Set<String> withLongKey = new HashSet<>();
		List<PolledRow> rows = query(sql, parameters, (row, number) -> {
			byte[] key = row.getBytes(5);
			if (key == null && section.shardCount() != count) {
				withLongKey.add(row.getString(1));
			}
			return new PolledRow(row.getString(1), row.getLong(2), row.getLong(3), row.getInt(4),
					(section.shardCount() == count) ? new FixedShard(row.getInt(4), count)
							: FixedShard.of(MessageSql.text(key), count));
		});
		// One long key at a time. If its rows have gone, any shard will do.
		for (String hash : withLongKey) {
			FixedShard shard = FixedShard.of(this.reader.readKey(section.inbox(), hash).orElse(""), count);
			rows.replaceAll((row) -> row.hash().equals(hash)
					? new PolledRow(hash, row.seq(), row.nextAtEpochMillis(), row.storedShard(), shard) : row);
		}
		return rows;
	}

	/**
	 * Counts an inbox's due rows. Leaves out those that a listener has postponed, and the
	 * messages that wait behind a postponed message.
	 */
	public InboxStatus.Backlog backlog(String inbox, long nowEpochMillis) {
		return queryDue(BACKLOG, "key_hash, seq, due_at, next_at, attempts, postponed", inbox, nowEpochMillis,
				(row, number) -> new InboxStatus.Backlog(row.getLong(1), row.getLong(2),
						Duration.ofMillis((row.getLong(1) > 0) ? nowEpochMillis - row.getLong(3) : 0)),
				nowEpochMillis)
			.get(0);
	}

	/**
	 * Returns the hash and the age in milliseconds of the most overdue key, or nothing.
	 */
	List<Map.Entry<String, Long>> mostOverdue(String inbox, long nowEpochMillis) {
		return queryDue(MOST_OVERDUE, "key_hash, seq, due_at, attempts, postponed", inbox, nowEpochMillis,
				(row, number) -> Map.entry(row.getString(1), nowEpochMillis - row.getLong(2)),
				nowEpochMillis - InboxStatus.Overdue.MIN_AGE_MILLIS);
	}

	public List<InboxStatus.Failure> failures(String inbox, long nowEpochMillis) {
		return queryDue(FAILURES, FAILURE_COLUMNS, inbox, nowEpochMillis,
				(row, number) -> new InboxStatus.Failure(row.getString(1), cutKey(row), row.getBoolean(3),
						Instant.ofEpochMilli(row.getLong(4)), row.getInt(5), Instant.ofEpochMilli(row.getLong(6)),
						ErrorText.read(row.getString(7))));
	}

	/**
	 * Reads an inbox's failing rows. Drivers keep a whole result in memory, so each query
	 * is for a part of the shards. The consumer runs while no connection is held.
	 */
	public void forEachFailing(String inbox, long nowEpochMillis, Consumer<List<FailingRow>> consumer) {
		RowMapper<FailingRow> mapper = (row, number) -> new FailingRow(RowId.of(row, number), cutKey(row),
				ErrorText.read(row.getString("e")));
		for (Section section : sections(List.of(inbox))) {
			// no backoff is longer than this bound, which skips the later timers
			long untilEpochMillis = section.timers() ? nowEpochMillis + PollVisibility.PARKED_MILLIS : Long.MAX_VALUE;
			MessageSql.inChunks(section.allShards(), (section.shardCount() + PARTS - 1) / PARTS, (shards) -> {
				String sql = rowsOfShards(FAILING_COLUMNS, section, shards, FAILING, MAX_ROWS_OF_PART);
				consumer
					.accept(query(sql, List.of(this.service, inbox, section.shardCount(), untilEpochMillis), mapper));
			});
		}
	}

	static String cutKey(ResultSet row) throws SQLException {
		return MessageSql.cut(MessageSql.text(row.getBytes("k")), MAX_KEY_LENGTH);
	}

	public long countLaterTimers(String inbox, long nowEpochMillis) {
		return query(LATER_TIMERS.formatted(this.table, MAX_COUNTED), List.of(this.service, inbox, nowEpochMillis),
				(row, number) -> row.getLong(1))
			.get(0);
	}

	/**
	 * Runs a query on an inbox's due rows in all shards, including parked ones and those
	 * that wait for a retry.
	 * @param statement has a placeholder for the query of a derived table, and the
	 * current time as its next parameter
	 * @param columns those of the derived table
	 * @param others the statement's further parameters
	 */
	private <T> List<T> queryDue(String statement, String columns, String inbox, long nowEpochMillis,
			RowMapper<T> mapper, Object... others) {
		StringJoiner rows = new StringJoiner(") union all (", "(", ")");
		rows.add(ALL_MESSAGES.formatted(columns, this.table, MAX_COUNTED));
		List<Object> parameters = new ArrayList<>(List.of(this.service, inbox));
		for (Section section : sections(List.of(inbox))) {
			if (section.timers()) {
				// no backoff is longer than this bound, which skips the later timers
				rows.add(rowsOfShards(columns, section, section.allShards(), "", MAX_COUNTED));
				Collections.addAll(parameters, this.service, inbox, section.shardCount(),
						nowEpochMillis + PollVisibility.PARKED_MILLIS);
			}
		}
		parameters.add(nowEpochMillis);
		Collections.addAll(parameters, others);
		return query(statement.formatted(rows), parameters, mapper);
	}

	private String rowsOfShards(String columns, Section section, List<Integer> shards, String condition, int limit) {
		return this.rowsOfShards.formatted(columns, this.table, section.timers(),
				StringUtils.collectionToCommaDelimitedString(shards), condition, limit);
	}

	/** Runs a query with a timeout. */
	<T> List<T> query(String sql, List<Object> parameters, RowMapper<T> mapper) {
		return this.jdbc.execute((Connection connection) -> IndexedStatements.query(connection, TIMEOUT_SECONDS, sql,
				parameters, mapper));
	}

	/**
	 * A contiguous part of the index: the timers, or the messages, that were sent to one
	 * inbox under one number of shards.
	 */
	public record Section(String inbox, boolean timers, int shardCount) {

		public List<Integer> allShards() {
			return IntStream.range(0, this.shardCount).boxed().toList();
		}

	}

	/**
	 * A row whose delivery has failed.
	 *
	 * @param key at most its first 1,024 characters
	 */
	public record FailingRow(RowId row, String key, String error) {
	}

	/**
	 * A row that a poll has found.
	 *
	 * @param hash identifies the row's key
	 * @param seq negative for a timer
	 * @param nextAtEpochMillis from when the row is due for polls; it may lie in the near
	 * future
	 * @param storedShard the id of its shard under the section's number of shards
	 * @param shard the key's shard under the current number of shards
	 */
	public record PolledRow(String hash, long seq, long nextAtEpochMillis, int storedShard, FixedShard shard) {
	}

}
