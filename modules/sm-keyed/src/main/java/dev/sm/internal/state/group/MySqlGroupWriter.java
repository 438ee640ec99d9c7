package dev.sm.internal.state.group;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

import dev.sm.internal.fence.EpochTable;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.message.Outbox;
import dev.sm.internal.state.group.KeyWrite.Kind;
import dev.sm.internal.state.key.KeyLocks;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.Sharing;
import dev.sm.internal.state.table.StateRow;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import static dev.sm.internal.jdbc.Statements.repeat;

/**
 * Writes a group on MySQL or MariaDB. These cannot report which rows a statement has
 * written, so a group commits all its writes or none. A statement has one kind of rows
 * for one table. Writes that have only their rows therefore form a group for each kind,
 * with one auto-committed statement, and all others share a short transaction.
 */
final class MySqlGroupWriter implements GroupWriter {

	/**
	 * True if all the rows exist, and could be locked without waiting. The limit makes
	 * the server materialize the rows, without which it rejects a subquery on the table
	 * that the statement changes.
	 */
	private static final String ALL_LOCKED = """
			(select count(*) from (select 1 as one from %1$s m force index (primary) where %2$s limit %3$s %4$s skip locked) found)
			  = %3$s""";

	/**
	 * Guarantee O2: its lock keeps a new owner from raising the epoch before the commit.
	 */
	private static final String EPOCH = "(service = ? and shard = ? and epoch = ?)";

	/**
	 * Guarantee S6: a write must not overwrite a row that has changed since it was read.
	 */
	private static final String UNCHANGED = """
			(service = ? and state = ? and key_hash = ? and version = ? and written_at = ? and coalesce(entry_value, '') = ?)""";

	private static final String INSERT = """
			insert into %s (service, state, key_hash, entry_key, version, entry_value, written_at) select * from %s where\s""";

	private static final String DELETE = "delete m from %s m force index (primary) where (%s) and ";

	private static final String LIMIT_LOCK_WAIT_MARIADB = "/*M! set statement innodb_lock_wait_timeout = %s for */ ";

	private final JdbcStateTable table;

	private final boolean mariaDb;

	private final int maxWaitSeconds;

	/**
	 * @param maxWaitSeconds limits the wait of an insert, which cannot skip a lock.
	 * Otherwise a locked timer, an uncommitted row or a gap lock would block the whole
	 * group
	 */
	MySqlGroupWriter(JdbcStateTable table, boolean mariaDb, int maxWaitSeconds) {
		this.table = table;
		this.mariaDb = mariaDb;
		this.maxWaitSeconds = maxWaitSeconds;
	}

	@Override
	public Object queueOf(KeyWrite member) {
		return needsTransaction(member) ? "transaction" : member.kind;
	}

	/**
	 * MySQL cannot limit the lock wait of one statement. A timeout of the driver can be
	 * reported although the statement has succeeded, so it is safe only in a transaction.
	 */
	private boolean needsTransaction(KeyWrite member) {
		return !member.write.hasOnlyItsRow() || (member.kind == Kind.INSERT && !this.mariaDb);
	}

	@Override
	public Set<KeyWrite> write(List<KeyWrite> writes) {
		boolean written = needsTransaction(writes.getFirst()) ? writeInTransaction(writes) : this.table.autoCommitted(
				GroupRejectedException.ifRejected((connection) -> writeRows(connection, writes, this.maxWaitSeconds)));
		return written ? Set.copyOf(writes) : Set.of();
	}

	private boolean writeInTransaction(List<KeyWrite> writes) {
		List<Shard> shards = writes.stream().map((member) -> member.shard).toList();
		int timeoutSeconds = (writes.size() > 1) ? this.maxWaitSeconds : (int) KeyLocks.TIMEOUT.toSeconds();
		AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
		try {
			return this.table.fence().transactions().inInternalTransaction(shards, () -> {
				try {
					return this.table
						.inCurrentTransaction((connection) -> writeAll(connection, writes, timeoutSeconds));
				}
				catch (RuntimeException ex) {
					failure.set(ex);
					throw ex;
				}
			});
		}
		catch (RuntimeException ex) {
			// After a failure before the commit, nothing is stored, even if the rollback
			// fails too. The cause may concern only one write, as when the next owner of
			// its shard has ended the session.
			RuntimeException beforeCommit = failure.get();
			throw (beforeCommit != null && writes.size() > 1) ? new GroupRejectedException(beforeCommit) : ex;
		}
	}

	private boolean writeAll(Connection connection, List<KeyWrite> writes, int timeoutSeconds) throws SQLException {
		Map<Kind, List<KeyWrite>> byKind = writes.stream()
			.collect(Collectors.groupingBy((member) -> member.kind, () -> new EnumMap<>(Kind.class),
					Collectors.toList()));
		for (List<KeyWrite> sameKind : byKind.values()) {
			// Guarantee S5: messages and receipts are stored only with their row.
			if (!writeRows(connection, sameKind, timeoutSeconds)) {
				return false;
			}
		}
		this.table.insertReceipts(writes.stream().flatMap((member) -> member.write.receipts().stream()).toList());
		Outbox outbox = new Outbox(null, false);
		writes.forEach((member) -> outbox.addAll(member.write.outbox()));
		outbox.write(timeoutSeconds);
		return true;
	}

	/**
	 * Writes rows of one kind, and returns false if it has written none of them.
	 * @param timeoutSeconds how long an insert may wait for a lock
	 */
	private boolean writeRows(Connection connection, List<KeyWrite> writes, int timeoutSeconds) throws SQLException {
		List<Object> parameters = new ArrayList<>();
		Kind kind = writes.getFirst().kind;
		boolean timedByDriver = kind == Kind.INSERT && needsTransaction(writes.getFirst());
		String sql = switch (kind) {
			case INSERT -> (timedByDriver ? "" : LIMIT_LOCK_WAIT_MARIADB.formatted(timeoutSeconds))
					+ insert(writes, parameters) + isFenced(writes, parameters);
			case UPDATE -> Dialect.MYSQL.upsert(insert(writes, parameters) + isUnchanged(writes, parameters), "",
					"version", "entry_value", "written_at");
			case DELETE -> delete(writes, parameters) + isUnchanged(writes, parameters);
			case NO_ROW -> "select 1 from dual where " + isFenced(writes, parameters);
		};
		return (kind == Kind.NO_ROW)
				? !Statements.query(connection, 0, sql, parameters, (row, number) -> true).isEmpty()
				: Statements.execute(connection, timedByDriver ? timeoutSeconds : 0, sql, parameters) > 0;
	}

	/** Returns an insert up to its condition. */
	private String insert(List<KeyWrite> writes, List<Object> parameters) {
		for (KeyWrite member : writes) {
			StateRow next = member.write.after();
			parameters.addAll(member.primaryKey);
			Collections.addAll(parameters, member.keyBytes, next.version, KeyWrite.valueOf(next),
					next.writtenAtEpochMillis);
		}
		return INSERT.formatted(this.table.name(), valuesTable(writes));
	}

	/**
	 * With the table's blob types, MariaDB puts the values into a temporary table on its
	 * disk, which doubles the cost of the statement. So it takes the types from the
	 * values instead, which is safe only below 64 KB.
	 */
	private String valuesTable(List<KeyWrite> writes) {
		if (this.mariaDb && writes.stream().allMatch((member) -> member.bytes <= Sharing.MAX_ROW_BYTES)) {
			return "(select ? a, ? b, ? c, ? d, ? e, ? f, ? g"
					+ " union all select ?, ?, ?, ?, ?, ?, ?".repeat(writes.size() - 1) + ") v";
		}
		return this.table.valuesTable(writes.size());
	}

	/** Returns a delete up to its last condition. */
	private String delete(List<KeyWrite> writes, List<Object> parameters) {
		writes.forEach((member) -> parameters.addAll(member.primaryKey));
		return DELETE.formatted(this.table.name(),
				repeat("(service = ? and state = ? and key_hash = ?)", writes.size(), " or "));
	}

	private String isFenced(List<KeyWrite> writes, List<Object> parameters) {
		List<EpochTable.Row> epochs = writes.stream().map((member) -> member.epoch).distinct().toList();
		epochs.forEach((row) -> Collections.addAll(parameters, row.service(), row.shard(), row.epoch()));
		return allLocked(this.table.epochTableName(), EPOCH, epochs.size(),
				this.mariaDb ? "lock in share mode" : "for share");
	}

	/** Returns a condition that includes {@link #isFenced}. */
	private String isUnchanged(List<KeyWrite> writes, List<Object> parameters) {
		String fenced = isFenced(writes, parameters);
		for (KeyWrite member : writes) {
			StateRow expected = member.write.before();
			parameters.addAll(member.primaryKey);
			Collections.addAll(parameters, expected.version, expected.writtenAtEpochMillis, KeyWrite.valueOf(expected));
		}
		return fenced + " and " + allLocked(this.table.name(), UNCHANGED, writes.size(), "for update");
	}

	private static String allLocked(String table, String row, int rows, String lock) {
		return ALL_LOCKED.formatted(table, repeat(row, rows, " or "), rows, lock);
	}

}
