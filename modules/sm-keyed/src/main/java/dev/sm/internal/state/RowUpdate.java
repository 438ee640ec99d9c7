package dev.sm.internal.state;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;

import dev.sm.internal.fence.EpochTable;
import dev.sm.internal.jdbc.IndexedStatements;
import dev.sm.internal.ownership.document.PortableName;

/**
 * The update of one existing row of the state table, which can share a statement with
 * those of other keys. That statement needs PostgreSQL without Citus.
 *
 * @param expected what the stored row must be
 * @param epoch what the epoch table must contain, so that the key's shard has no later
 * owner
 */
record RowUpdate(StateKey key, StateRow expected, StateRow next, EpochTable.Row epoch) {

	/**
	 * The updates as a table, with one array parameter for each column. Each array is in
	 * a subquery, which hides its length from the planner. PostgreSQL would otherwise
	 * plan each execution anew.
	 */
	private static final String UPDATES = """
			unnest((select ?::text[]), (select ?::text[]), (select ?::text[]),
			  (select ?::bigint[]), (select ?::bytea[]), (select ?::bigint[]),
			  (select ?::bigint[]), (select ?::bytea[]), (select ?::bigint[]),
			  (select ?::text[]), (select ?::text[]), (select ?::bigint[]))
			with ordinality as updates (service, state, key_hash,
			  old_version, old_value, old_written_at,
			  new_version, new_value, new_written_at,
			  epoch_service, epoch_shard, epoch, ordinal)""";

	/**
	 * Finds a row if the update's shard has no later owner. The lock keeps a next owner
	 * from raising the epoch before the commit. If one is doing so right now, the update
	 * is skipped.
	 */
	private static final String LOCK_EPOCH = """
			select from %s where service = updates.epoch_service and shard = updates.epoch_shard and epoch = updates.epoch
			for share skip locked""";

	/**
	 * Finds and locks the update's row if it is unchanged, and returns its physical
	 * address. A row that someone else has locked is skipped, so the statement never
	 * waits for a row, and cannot be part of a deadlock.
	 */
	private static final String LOCK_UNCHANGED_ROW = """
			select ctid from %s where service = updates.service and state = updates.state and key_hash = updates.key_hash
			  and version = updates.old_version and entry_value = updates.old_value and written_at = updates.old_written_at
			for no key update skip locked""";

	/**
	 * Writes each update for which both subqueries find a row. They are lateral, and the
	 * rows are written by their address, so that outdated statistics cannot lead
	 * PostgreSQL to read the whole table or its index. The key is compared again, because
	 * the partitions of a table have rows with equal addresses. That comparison uses
	 * {@code is not distinct from}, which keeps the planner from joining by the index.
	 */
	private static final String UPDATE_ROWS = """
			update %s as target
			set version = updates.new_version, entry_value = updates.new_value, written_at = updates.new_written_at
			from %s, lateral (%s) as fence, lateral (%s) as locked
			where target.ctid = locked.ctid and (target.service, target.state, target.key_hash)
			  is not distinct from (updates.service, updates.state, updates.key_hash)
			returning updates.ordinal""";

	/**
	 * The beginnings of the SQL states with which PostgreSQL refuses a row and rolls the
	 * statement back: data exception, violated constraint, serialization failure,
	 * deadlock, violated access rule, and an exception of a trigger.
	 */
	private static final List<String> REFUSALS = List.of("22", "23", "40001", "40P01", "42", "P0");

	/**
	 * Returns the statement for {@link #writeAll}, given the qualified names of the
	 * tables.
	 */
	static String statement(String stateTable, String epochTable) {
		return UPDATE_ROWS.formatted(stateTable, UPDATES, LOCK_EPOCH.formatted(epochTable),
				LOCK_UNCHANGED_ROW.formatted(stateTable));
	}

	/**
	 * Writes updates with one statement, and returns those that were written. The caller
	 * has to write each of the others by itself, which waits for a lock or reports the
	 * reason.
	 * @throws SQLException if the updates may have committed, or all would fail anyway
	 */
	static Set<RowUpdate> writeAll(Connection connection, String statement, List<RowUpdate> updates)
			throws SQLException {
		try {
			return Set.copyOf(IndexedStatements.query(connection, 0, statement, columns(updates),
					(row, number) -> updates.get(row.getInt("ordinal") - 1)));
		}
		catch (SQLException ex) {
			// After a refusal, nothing was written. After any other failure, a second
			// attempt could find its own commit, and report that as a conflict. The
			// application would then repeat an update that has taken effect.
			if (REFUSALS.stream().anyMatch(String.valueOf(ex.getSQLState())::startsWith)) {
				return Set.of();
			}
			throw ex;
		}
	}

	/** Returns the parameters of {@link #UPDATES}. */
	private static List<Object> columns(List<RowUpdate> updates) {
		return List.of(texts(updates, (update) -> PortableName.of(update.key.service())),
				texts(updates, (update) -> update.key.state()), texts(updates, (update) -> update.key.hash()),
				numbers(updates, (update) -> update.expected.version), values(updates, RowUpdate::expected),
				numbers(updates, (update) -> update.expected.writtenAt),
				numbers(updates, (update) -> update.next.version), values(updates, RowUpdate::next),
				numbers(updates, (update) -> update.next.writtenAt), texts(updates, (update) -> update.epoch.service()),
				texts(updates, (update) -> update.epoch.shard()), numbers(updates, (update) -> update.epoch.epoch()));
	}

	private static String[] texts(List<RowUpdate> updates, Function<RowUpdate, String> column) {
		return updates.stream().map(column).toArray(String[]::new);
	}

	private static long[] numbers(List<RowUpdate> updates, ToLongFunction<RowUpdate> column) {
		return updates.stream().mapToLong(column).toArray();
	}

	private static byte[][] values(List<RowUpdate> updates, Function<RowUpdate, StateRow> row) {
		return updates.stream().map((update) -> row.apply(update).json).toArray(byte[][]::new);
	}

}
