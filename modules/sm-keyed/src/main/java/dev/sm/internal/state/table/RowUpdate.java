package dev.sm.internal.state.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;

import dev.sm.internal.fence.EpochTable;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.keyed.sql.IndexedStatements;
import dev.sm.internal.keyed.sql.PortableName;
import dev.sm.internal.state.key.StateKey;

/**
 * The update of one existing row of the state table. The updates of several keys can be
 * written with one shared statement, which requires PostgreSQL without Citus.
 *
 * @param expected the content that the stored row must have for the update to apply
 * @param epoch the row that the epoch table must contain, which proves that the key's
 * shard has no later owner
 */
record RowUpdate(StateKey key, StateRow expected, StateRow next, EpochTable.Row epoch) {

	/**
	 * SQL that presents the updates as a table, with one array parameter for each column.
	 * Each array is wrapped in a subquery, which hides its length from the query planner.
	 * PostgreSQL would otherwise plan the statement again for each execution.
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
	 * The fence check: a subquery that finds a row only if the update's shard has no
	 * later owner. If a new owner is raising the epoch at this moment, the update is
	 * skipped.
	 * <p>
	 * Guarantee O2: the shared lock prevents a new owner from raising the epoch between
	 * this check and the commit.
	 */
	private static final String LOCK_EPOCH = """
			select from %s where service = updates.epoch_service and shard = updates.epoch_shard and epoch = updates.epoch
			for share skip locked""";

	/**
	 * A subquery that locks the row to update if it is unchanged, and returns its
	 * physical address. A row that another transaction has locked is skipped, so the
	 * statement never waits for a row, and cannot be part of a deadlock.
	 * <p>
	 * Guarantee S6: without the comparison, the update could overwrite a row that has
	 * changed since it was read.
	 */
	private static final String LOCK_UNCHANGED_ROW = """
			select ctid from %s where service = updates.service and state = updates.state and key_hash = updates.key_hash
			  and version = updates.old_version and entry_value = updates.old_value and written_at = updates.old_written_at
			for no key update skip locked""";

	/**
	 * The statement that writes each update for which {@link #LOCK_EPOCH} and
	 * {@link #LOCK_UNCHANGED_ROW} both find a row. The subqueries are lateral, and rows
	 * are updated by their physical address, so that stale statistics cannot make
	 * PostgreSQL scan the whole table or its index. The key is compared again, because
	 * rows in different partitions of a table can have the same address. That comparison
	 * uses {@code is not distinct from}, which prevents the planner from using the index
	 * for the join.
	 */
	private static final String UPDATE_ROWS = """
			update %s as target
			set version = updates.new_version, entry_value = updates.new_value, written_at = updates.new_written_at
			from %s, lateral (%s) as fence, lateral (%s) as locked
			where target.ctid = locked.ctid and (target.service, target.state, target.key_hash)
			  is not distinct from (updates.service, updates.state, updates.key_hash)
			returning updates.ordinal""";

	/**
	 * Returns the statement for {@link #writeAll}, given the qualified names of the
	 * tables.
	 */
	static String statement(String stateTable, String epochTable) {
		return UPDATE_ROWS.formatted(stateTable, UPDATES, LOCK_EPOCH.formatted(epochTable),
				LOCK_UNCHANGED_ROW.formatted(stateTable));
	}

	/**
	 * Writes updates with one statement, and returns the updates that were written. The
	 * caller must retry each remaining update with a separate statement, which either
	 * waits for the lock or reports why the update cannot be written.
	 * @throws SQLException if the updates may have committed, or if retrying them
	 * separately would fail too
	 */
	static Set<RowUpdate> writeAll(Connection connection, String statement, List<RowUpdate> updates)
			throws SQLException {
		try {
			return Set.copyOf(IndexedStatements.query(connection, 0, statement, columns(updates),
					(row, number) -> updates.get(row.getInt("ordinal") - 1)));
		}
		catch (SQLException ex) {
			// If the database has rejected a row, nothing was written, so a retry is
			// safe. After any other failure, the statement may have committed. A retry
			// would then report a conflict with that commit, and the application would
			// apply the same update twice.
			if (SqlErrors.isRowRejected(ex)) {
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
				numbers(updates, (update) -> update.expected.writtenAtEpochMillis),
				numbers(updates, (update) -> update.next.version), values(updates, RowUpdate::next),
				numbers(updates, (update) -> update.next.writtenAtEpochMillis),
				texts(updates, (update) -> update.epoch.service()), texts(updates, (update) -> update.epoch.shard()),
				numbers(updates, (update) -> update.epoch.epoch()));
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
