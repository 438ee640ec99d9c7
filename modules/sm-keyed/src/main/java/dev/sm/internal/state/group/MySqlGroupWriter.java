package dev.sm.internal.state.group;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

import dev.sm.internal.fence.EpochTable;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.message.Outbox;
import dev.sm.internal.state.group.KeyWrite.Kind;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.Sharing;
import dev.sm.internal.state.table.StateRow;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.ConnectionCallback;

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

	private static final String DELETE = "delete m from %s m force index (primary) where (%s) and ";

	private static final String LIMIT_LOCK_WAIT = "set session innodb_lock_wait_timeout = ";

	/** The shortest wait for a lock that MySQL supports. */
	private static final int LOCK_WAIT_SECONDS = 1;

	private final JdbcStateTable table;

	private final Sharing.MySql server;

	MySqlGroupWriter(JdbcStateTable table, Sharing.MySql server) {
		this.table = table;
		this.server = server;
	}

	@Override
	public Object queueOf(KeyWrite member) {
		return member.write.hasOnlyItsRow() ? member.kind : "transaction";
	}

	@Override
	public Set<KeyWrite> write(List<KeyWrite> writes) {
		boolean written = writes.getFirst().write.hasOnlyItsRow() ? writeInStatement(writes)
				: writeInTransaction(writes);
		return written ? Set.copyOf(writes) : Set.of();
	}

	private boolean writeInStatement(List<KeyWrite> writes) {
		ConnectionCallback<Boolean> statement = GroupRejectedException
			.ifRejected((connection) -> writeRows(connection, writes));
		return this.table.autoCommitted(withShortLockWait(writes, statement));
	}

	private boolean writeInTransaction(List<KeyWrite> writes) {
		ConnectionCallback<Boolean> statements = (connection) -> writeAll(connection, writes);
		AtomicBoolean written = new AtomicBoolean();
		AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();
		try {
			this.table.fence()
				.transactions()
				.inInternalTransaction(writes.stream().map((member) -> member.shard).toList(), (status) -> {
					try {
						written.set(this.table.inCurrentTransaction(withShortLockWait(writes, statements)));
					}
					catch (RuntimeException ex) {
						failure.set(ex);
						throw ex;
					}
					if (!written.get()) {
						status.setRollbackOnly();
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
		return written.get();
	}

	private boolean writeAll(Connection connection, List<KeyWrite> writes) throws SQLException {
		Map<Kind, List<KeyWrite>> byKind = writes.stream()
			.collect(Collectors.groupingBy((member) -> member.kind, () -> new EnumMap<>(Kind.class),
					Collectors.toList()));
		for (List<KeyWrite> sameKind : byKind.values()) {
			// Guarantee S5: messages and receipts are inserted only with their
			// row.
			if (!writeRows(connection, sameKind)) {
				return false;
			}
		}
		this.table.insertReceipts(writes.stream().flatMap((member) -> member.write.receipts().stream()).toList());
		Outbox outbox = new Outbox(null, false);
		writes.forEach((member) -> outbox.addAll(member.write.outbox()));
		outbox.write();
		return true;
	}

	/**
	 * Limits the waits of inserts, which cannot skip a lock. Otherwise a locked timer, an
	 * uncommitted row or a gap lock would block the whole group. This takes two round
	 * trips, which receipts do not need, because only a former owner can hold a lock that
	 * they would wait for.
	 */
	private ConnectionCallback<Boolean> withShortLockWait(List<KeyWrite> writes, ConnectionCallback<Boolean> work) {
		if (writes.size() == 1 || writes.stream()
			.allMatch((member) -> member.kind != Kind.INSERT && member.write.outbox().isEmpty())) {
			return work;
		}
		return (connection) -> {
			limitLockWait(connection, LOCK_WAIT_SECONDS);
			try {
				return work.doInConnection(connection);
			}
			finally {
				if (!connection.isClosed()) {
					limitLockWait(connection, this.server.lockWaitSeconds());
				}
			}
		};
	}

	private static void limitLockWait(Connection connection, long seconds) throws SQLException {
		try (Statement statement = connection.createStatement()) {
			statement.execute(LIMIT_LOCK_WAIT + seconds);
		}
	}

	/** Writes rows of one kind, and returns false if it has written none of them. */
	private boolean writeRows(Connection connection, List<KeyWrite> writes) throws SQLException {
		List<Object> parameters = new ArrayList<>();
		Kind kind = writes.getFirst().kind;
		String sql = switch (kind) {
			case INSERT -> insert(writes, parameters) + isFenced(writes, parameters);
			case UPDATE -> Dialect.MYSQL.upsert(insert(writes, parameters) + isUnchanged(writes, parameters), "",
					"version", "entry_value", "written_at");
			case DELETE -> delete(writes, parameters) + isUnchanged(writes, parameters);
			case NO_ROW -> "select 1 from dual where " + isFenced(writes, parameters);
		};
		return (kind == Kind.NO_ROW)
				? !Statements.query(connection, 0, sql, parameters, (row, number) -> true).isEmpty()
				: Statements.execute(connection, 0, sql, parameters) > 0;
	}

	/** Returns an insert up to its condition. */
	private String insert(List<KeyWrite> writes, List<Object> parameters) {
		for (KeyWrite member : writes) {
			StateRow next = member.write.after();
			parameters.addAll(member.primaryKey);
			Collections.addAll(parameters, member.keyBytes, next.version, KeyWrite.valueOf(next),
					next.writtenAtEpochMillis);
		}
		return this.table.insertRowsWhere(writes.size());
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
				this.server.mariaDb() ? "lock in share mode" : "for share");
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
