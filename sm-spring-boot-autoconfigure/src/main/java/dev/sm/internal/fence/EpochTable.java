package dev.sm.internal.fence;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.document.PortableName;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.Shard;

/**
 * Table with the highest epoch of each shard, in the database and the transaction of the
 * given connection. A lock on a row lasts until the transaction ends. So an epoch is
 * raised either before or after the commit of a former owner, and never in between.
 */
public final class EpochTable {

	private static final long ABSENT = Long.MIN_VALUE;

	private static final String ROW = " where service = ? and shard = ?";

	private final String table;

	private final String read;

	public EpochTable(Schema schema) {
		this.table = schema.named("sm_shard_epoch");
		this.read = "select epoch from " + this.table + ROW;
	}

	/**
	 * Raises the epoch of a shard if it is lower, and otherwise takes no lock.
	 * @param timeout how long to wait for the commit of a former owner, in seconds
	 * @return false if the shard is known to have a later owner
	 */
	boolean raiseIfLower(Connection connection, Row row, int timeout) throws SQLException {
		long epoch = query(connection, this.read, row, timeout);
		if (epoch < row.epoch()) {
			raise(connection, List.of(row), timeout);
		}
		return epoch <= row.epoch();
	}

	/**
	 * Waits for the commit of a former owner in a transaction that goes on. It takes the
	 * change back, because its lock would make the next owner wait for all the work.
	 * @return the epoch in the table
	 */
	long awaitFormerOwner(Connection connection, Row row, int timeout) throws SQLException {
		long epoch = query(connection, this.read, row, timeout);
		if (epoch < row.epoch() && Dialect.of(connection) == Dialect.MYSQL) {
			// InnoDB keeps locks past a savepoint, and an undone insert locks the gap
			raise(connection, List.of(row), timeout);
		}
		else if (epoch < row.epoch()) {
			Savepoint before = connection.setSavepoint();
			raise(connection, List.of(row), timeout);
			connection.rollback(before);
		}
		return epoch;
	}

	/**
	 * Raises epochs without looking first: on MySQL, a lock on a missing row covers the
	 * gap, and inserts of different shards deadlock.
	 */
	public void raise(Connection connection, Collection<Row> rows, int timeout) throws SQLException {
		List<Row> ordered = rows.stream().sorted(Comparator.comparing(Row::service).thenComparing(Row::shard)).toList();
		Dialect dialect = Dialect.of(connection);
		if (hasUpsert(dialect)) {
			insert(connection, upsert(dialect, rows.size()), ordered, timeout);
			return;
		}
		for (Row row : ordered) {
			if (!update(connection, row, timeout)) {
				try {
					insert(connection, "insert into " + this.table + values(1), List.of(row), timeout);
				}
				catch (SQLException ex) {
					// class 23: another transaction has inserted the row meanwhile
					if (!String.valueOf(ex.getSQLState()).startsWith("23") || !update(connection, row, timeout)) {
						throw ex;
					}
				}
			}
		}
	}

	/**
	 * Whether one statement can insert a row or raise its epoch. Other databases take the
	 * row's lock with an update. Callers detect the dialect on each connection, because
	 * tenants may have different products.
	 */
	private static boolean hasUpsert(Dialect dialect) {
		return dialect == Dialect.POSTGRESQL || dialect == Dialect.MYSQL;
	}

	/** Unlike {@link Dialect#upsert}, this statement never lowers an epoch. */
	private String upsert(Dialect dialect, int rows) {
		return "insert into " + this.table
				+ ((dialect == Dialect.POSTGRESQL)
						? " as t" + values(rows) + " on conflict (service, shard)"
								+ " do update set epoch = excluded.epoch where t.epoch < excluded.epoch"
						: values(rows) + " on duplicate key update epoch = greatest(epoch, values(epoch))");
	}

	private static String values(int rows) {
		return " (service, shard, epoch) values " + Statements.repeat("(?, ?, ?)", rows, ", ");
	}

	private boolean update(Connection connection, Row row, int timeout) throws SQLException {
		return Statements.execute(connection, timeout,
				"update " + this.table + " set epoch = case when epoch < ? then ? else epoch end" + ROW,
				List.of(row.epoch(), row.epoch(), row.service(), row.shard())) > 0;
	}

	/**
	 * Locks the row of a shard, and raises its epoch if that is lower. A locking read
	 * sees the latest epoch, or fails, whatever snapshot the transaction has.
	 * @return false if the shard has a later owner
	 */
	boolean lock(Connection connection, Row row, int timeout) throws SQLException {
		Dialect dialect = Dialect.of(connection);
		String sql = switch (dialect) {
			// the server ends the transaction of an owner that freezes before its commit
			case POSTGRESQL -> "select epoch, set_config('idle_in_transaction_session_timeout', '5000', true) from "
					+ this.table + ROW + dialect.forShare();
			case MYSQL -> this.read + dialect.forShare();
			// a plain read, because raise() always runs first here, and locks the row
			case H2, OTHER -> this.read;
		};
		// without a timeout, which costs a timer: only a short write can block it
		long epoch = hasUpsert(dialect) ? query(connection, sql, row, 0) : ABSENT;
		if (epoch < row.epoch()) {
			raise(connection, List.of(row), timeout);
			epoch = query(connection, sql, row, 0);
		}
		return epoch == row.epoch();
	}

	/** Whether a shard has a row with a lower epoch. */
	public boolean hasLower(Connection connection, Row row) throws SQLException {
		long epoch = query(connection, this.read, row, 0);
		return epoch != ABSENT && epoch < row.epoch();
	}

	public List<Row> list(Connection connection, String service) throws SQLException {
		return Statements.query(connection, 0, "select shard, epoch from " + this.table + " where service = ?",
				List.of(service), (result, number) -> new Row(service, result.getString(1), result.getLong(2)));
	}

	/** Deletes rows, unless a later owner has raised them. */
	public void delete(Connection connection, Collection<Row> rows, int timeout) throws SQLException {
		String sql = "delete from " + this.table + ROW + " and epoch = ?";
		try (PreparedStatement statement = Statements.prepare(connection, timeout, sql, List.of())) {
			for (Row row : rows) {
				statement.setString(1, row.service());
				statement.setString(2, row.shard());
				statement.setLong(3, row.epoch());
				statement.addBatch();
			}
			statement.executeBatch();
		}
	}

	private static long query(Connection connection, String sql, Row row, int timeout) throws SQLException {
		List<Long> found = Statements.query(connection, timeout, sql, List.of(row.service(), row.shard()),
				(result, number) -> result.getLong(1));
		return found.isEmpty() ? ABSENT : found.get(0);
	}

	/**
	 * Executes one statement for all rows. MariaDB's driver sends a batch of inserts in a
	 * form that fails with {@code binlog_format=STATEMENT}.
	 */
	private static void insert(Connection connection, String sql, List<Row> rows, int timeout) throws SQLException {
		Statements.execute(connection, timeout, sql,
				rows.stream().<Object>flatMap((row) -> Stream.of(row.service(), row.shard(), row.epoch())).toList());
	}

	/** Ownership of a shard, with names that no collation confuses. */
	public record Row(String service, String shard, long epoch) {

		public static Row of(Shard shard) {
			return new Row(PortableName.of(ManagedShard.of(shard).fencedService()), PortableName.of(shard.id()),
					shard.epoch());
		}

	}

}
