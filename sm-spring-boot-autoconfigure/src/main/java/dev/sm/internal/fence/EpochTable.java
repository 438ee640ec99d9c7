package dev.sm.internal.fence;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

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

	private static final String VALUES = "(?, ?, ?)";

	private final String read;

	private final String insert;

	private final String update;

	private final String delete;

	private final String list;

	private final Dialect postgreSql;

	private final Dialect mySql;

	private final Dialect other;

	public EpochTable(Schema schema) {
		String table = schema.named("sm_shard_epoch");
		this.read = "select epoch from " + table + ROW;
		this.insert = "insert into " + table + " (service, shard, epoch) values (?, ?, ?)";
		this.update = "update " + table + " set epoch = case when epoch < ? then ? else epoch end" + ROW;
		this.delete = "delete from " + table + ROW + " and epoch = ?";
		this.list = "select shard, epoch from " + table + " where service = ?";
		// the server ends the transaction of an owner that freezes before its commit
		this.postgreSql = new Dialect(
				"select epoch, set_config('idle_in_transaction_session_timeout', '5000', true) from " + table + ROW
						+ " for share",
				"insert into " + table + " as t (service, shard, epoch) values (?, ?, ?) on conflict (service, shard)"
						+ " do update set epoch = excluded.epoch where t.epoch < excluded.epoch");
		this.mySql = new Dialect(this.read + " lock in share mode",
				this.insert + " on duplicate key update epoch = greatest(epoch, values(epoch))");
		this.other = new Dialect(this.read, "");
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
		if (epoch < row.epoch() && dialect(connection).equals(this.mySql)) {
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
		Dialect dialect = dialect(connection);
		if (dialect.upserts()) {
			insert(connection, dialect.upsert(), ordered, timeout);
			return;
		}
		for (Row row : ordered) {
			if (!update(connection, row, timeout)) {
				try {
					insert(connection, this.insert, List.of(row), timeout);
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

	private boolean update(Connection connection, Row row, int timeout) throws SQLException {
		return Statements.execute(connection, timeout, this.update,
				List.of(row.epoch(), row.epoch(), row.service(), row.shard())) > 0;
	}

	/**
	 * Locks the row of a shard, and raises its epoch if that is lower. A locking read
	 * sees the latest epoch, or fails, whatever snapshot the transaction has.
	 * @return false if the shard has a later owner
	 */
	boolean lock(Connection connection, Row row, int timeout) throws SQLException {
		Dialect dialect = dialect(connection);
		// without a timeout, which costs a timer: only a short write can block it
		long epoch = dialect.upserts() ? query(connection, dialect.lock(), row, 0) : ABSENT;
		if (epoch < row.epoch()) {
			raise(connection, List.of(row), timeout);
			epoch = query(connection, dialect.lock(), row, 0);
		}
		return epoch == row.epoch();
	}

	/** Whether a shard has a row with a lower epoch. */
	public boolean hasLower(Connection connection, Row row) throws SQLException {
		long epoch = query(connection, this.read, row, 0);
		return epoch != ABSENT && epoch < row.epoch();
	}

	public List<Row> list(Connection connection, String service) throws SQLException {
		return Statements.query(connection, 0, this.list, List.of(service),
				(result, number) -> new Row(service, result.getString(1), result.getLong(2)));
	}

	/** Deletes rows, unless a later owner has raised them. */
	public void delete(Connection connection, Collection<Row> rows, int timeout) throws SQLException {
		try (PreparedStatement statement = Statements.prepare(connection, timeout, this.delete, List.of())) {
			for (Row row : rows) {
				bind(statement, 0, row);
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
		String all = sql.replace(VALUES, String.join(", ", Collections.nCopies(rows.size(), VALUES)));
		try (PreparedStatement statement = Statements.prepare(connection, timeout, all, List.of())) {
			for (int i = 0; i < rows.size(); i++) {
				bind(statement, 3 * i, rows.get(i));
			}
			statement.executeUpdate();
		}
	}

	private static void bind(PreparedStatement statement, int offset, Row row) throws SQLException {
		statement.setString(offset + 1, row.service());
		statement.setString(offset + 2, row.shard());
		statement.setLong(offset + 3, row.epoch());
	}

	/** Asks each time, because tenants may have different products. It costs no query. */
	private Dialect dialect(Connection connection) throws SQLException {
		return switch (connection.getMetaData().getDatabaseProductName()) {
			case "PostgreSQL" -> this.postgreSql;
			case "MySQL", "MariaDB" -> this.mySql;
			default -> this.other;
		};
	}

	/** Ownership of a shard, with names that no collation confuses. */
	public record Row(String service, String shard, long epoch) {

		public static Row of(Shard shard) {
			return new Row(PortableName.of(ManagedShard.of(shard).fencedService()), PortableName.of(shard.id()),
					shard.epoch());
		}

	}

	/** Statements of a database product. Without an upsert, an update takes the lock. */
	private record Dialect(String lock, String upsert) {

		boolean upserts() {
			return !this.upsert.isEmpty();
		}

	}

}
