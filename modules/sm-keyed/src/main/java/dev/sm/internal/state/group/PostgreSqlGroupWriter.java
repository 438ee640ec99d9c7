package dev.sm.internal.state.group;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.internal.keyed.sql.IndexedStatements;
import dev.sm.internal.keyed.sql.Unnest;
import dev.sm.internal.message.Outbox;
import dev.sm.internal.message.table.MessageClauses;
import dev.sm.internal.state.group.KeyWrite.Kind;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.receipt.ReceiptTable;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.StateRow;

/**
 * Writes a group with one auto-committed statement, which has a clause for each kind of
 * work in the group. The statement knows each write by its {@code ordinal}, and skips
 * only the writes that it cannot store. It requires PostgreSQL without Citus.
 */
final class PostgreSqlGroupWriter implements GroupWriter {

	/**
	 * Selects the writes whose shards have no later owner, and none that is raising the
	 * epoch at this moment. It also limits the wait for a lock, because an insert cannot
	 * skip the uncommitted row of another transaction. The statement then fails long
	 * before PostgreSQL would look for a deadlock, and choose that transaction as victim.
	 * <p>
	 * Guarantee O2: the shared lock prevents a new owner from raising the epoch between
	 * this check and the commit.
	 */
	private static final String FENCED = """
			fenced as materialized (select w.* from %s with ordinality as w (service, state, key_hash, entry_key, kind,
			  old_version, old_value, old_written_at, new_version, new_value, new_written_at,
			  epoch_service, epoch_shard, epoch, ordinal),
			lateral (select set_config('lock_timeout', '50ms', true) from %s
			  where service = w.epoch_service and shard = w.epoch_shard and epoch = w.epoch for share skip locked) fence
			where %s)""";

	/**
	 * Locks the rows that are unchanged, and finds their physical addresses. The subquery
	 * is lateral, and rows are written by their address, so that stale statistics cannot
	 * make PostgreSQL scan the whole table or its index.
	 * <p>
	 * Guarantee S6: without the comparison, a write could overwrite a row that has
	 * changed since it was read.
	 */
	private static final String LOCKED = """
			, locked as materialized (select w.*, found.ctid as address from fenced w, lateral (select ctid from %s
			  where service = w.service and state = w.state and key_hash = w.key_hash and version = w.old_version
			  and coalesce(entry_value, '') = w.old_value and written_at = w.old_written_at
			  for no key update skip locked) found where w.kind in ('UPDATE', 'DELETE'))""";

	/**
	 * The key is compared again, because rows in different partitions can have the same
	 * address. This form of comparison keeps the planner from using the index for the
	 * join.
	 */
	private static final String AT_ADDRESS = """
			t.ctid = w.address and (t.service, t.state, t.key_hash) is not distinct from (w.service, w.state, w.key_hash)""";

	private static final String UPDATED = """
			, updated as (update %s t set version = w.new_version, entry_value = w.new_value, written_at = w.new_written_at
			  from locked w where w.kind = 'UPDATE' and %s returning w.ordinal)""";

	private static final String DELETED = """
			, deleted as (delete from %s t using locked w where w.kind = 'DELETE' and %s returning w.ordinal)""";

	private static final String INSERTED = """
			, inserted as (insert into %s (service, state, key_hash, entry_key, version, entry_value, written_at)
			  select service, state, key_hash, entry_key, new_version, new_value, new_written_at from fenced
			  where kind = 'INSERT' on conflict do nothing returning service, state, key_hash, version as new_version)""";

	/** Guarantee S5: messages and receipts are inserted only with their row. */
	private static final String IS_WRITTEN = "ordinal = any (array(select ordinal from written))";

	/**
	 * Guarantee S8: this must be a plain insert. The violation of the primary key rolls
	 * back a duplicate request that the lookup has missed.
	 */
	private static final String RECEIPTS = """
			, receipts as (insert into %1$s (%2$s) select %2$s from %3$s r (%2$s, ordinal) where %4$s)""";

	/** The clauses that write the rows, for each combination of kinds. */
	private final Map<Set<Kind>, String> rowClauses = new ConcurrentHashMap<>();

	private final JdbcStateTable table;

	PostgreSqlGroupWriter(JdbcStateTable table) {
		this.table = table;
	}

	@Override
	public Set<KeyWrite> write(List<KeyWrite> writes) {
		List<Object> parameters = new ArrayList<>();
		MessageClauses messages = Outbox.clausesOf(writes.stream().map((each) -> each.write.outbox()).toList());
		String sql = "with " + messages.inputs(parameters)
				+ FENCED.formatted(Unnest.of(writes.stream().map(PostgreSqlGroupWriter::row).toList(), parameters),
						this.table.epochTableName(), messages.isWritable(parameters))
				+ rowClauses(writes) + receiptClause(writes, parameters) + messages.writes(IS_WRITTEN, parameters)
				+ " select ordinal, " + messages.highestSeq() + " from written";
		List<KeyWrite> written = this.table.autoCommitted(GroupRejectedException
			.ifRejected((connection) -> IndexedStatements.query(connection, 0, sql, parameters, (row, number) -> {
				if (number == 0) {
					messages.recordInserted(row.getLong(2));
				}
				return writes.get(row.getInt(1) - 1);
			})));
		written.forEach((each) -> each.write.outbox().notifyOwners());
		return Set.copyOf(written);
	}

	private static List<Object> row(KeyWrite member) {
		List<Object> row = new ArrayList<>(member.primaryKey);
		Collections.addAll(row, member.keyBytes, member.kind.name());
		for (StateRow each : List.of(member.write.before(), member.write.after())) {
			Collections.addAll(row, each.version, KeyWrite.valueOf(each), each.writtenAtEpochMillis);
		}
		Collections.addAll(row, member.epoch.service(), member.epoch.shard(), member.epoch.epoch());
		return row;
	}

	/** Returns the clauses that write the rows, and {@code written}, which lists them. */
	private String rowClauses(List<KeyWrite> writes) {
		Set<Kind> kinds = EnumSet.noneOf(Kind.class);
		writes.forEach((member) -> kinds.add(member.kind));
		return this.rowClauses.computeIfAbsent(kinds, this::buildRowClauses);
	}

	private String buildRowClauses(Set<Kind> kinds) {
		String name = this.table.name();
		// PostgreSQL ignores this clause if no other refers to it.
		StringBuilder sql = new StringBuilder(LOCKED.formatted(name));
		StringJoiner written = new StringJoiner(" union all ", ", written as materialized (", ")");
		for (Kind kind : kinds) {
			sql.append(switch (kind) {
				case INSERT -> INSERTED.formatted(name);
				case UPDATE -> UPDATED.formatted(name, AT_ADDRESS);
				case DELETE -> DELETED.formatted(name, AT_ADDRESS);
				case NO_ROW -> "";
			});
			written.add("select ordinal from " + switch (kind) {
				case INSERT -> "fenced join inserted using (service, state, key_hash, new_version)";
				case UPDATE -> "updated";
				case DELETE -> "deleted";
				case NO_ROW -> "fenced where kind = 'NO_ROW'";
			});
		}
		return sql.append(written).toString();
	}

	private String receiptClause(List<KeyWrite> writes, List<Object> parameters) {
		List<List<Object>> rows = new ArrayList<>();
		for (int i = 0; i < writes.size(); i++) {
			for (Receipt receipt : writes.get(i).write.receipts()) {
				List<Object> row = ReceiptTable.parameters(List.of(receipt));
				row.add(i + 1);
				rows.add(row);
			}
		}
		return rows.isEmpty() ? "" : RECEIPTS.formatted(this.table.receipts().name(), ReceiptTable.COLUMNS,
				Unnest.of(rows, parameters), IS_WRITTEN);
	}

}
