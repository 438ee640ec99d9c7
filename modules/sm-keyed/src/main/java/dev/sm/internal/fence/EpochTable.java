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
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.keyed.sql.PortableName;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.Shard;

import static dev.sm.internal.jdbc.Statements.repeat;

/**
 * The table that stores the highest epoch of each shard. An epoch is a fencing token:
 * each new owner of a shard has a higher epoch. All methods run in the database and the
 * transaction of the given connection. Timeouts are in seconds, and 0 means no timeout.
 * <p>
 * An owner locks and checks the shard's row just before it commits, and holds the lock
 * until the transaction ends. The next owner therefore raises the epoch either before the
 * check, which then fails, or after the commit, but never in between.
 */
public final class EpochTable {

	/** The epoch of a shard that has no row. It is lower than any real epoch. */
	private static final long NO_EPOCH = Long.MIN_VALUE;

	private static final String SELECT_EPOCH = "select epoch from %s where service = ? and shard = ?";

	/**
	 * Locks a shard's row. The {@code set_config} call makes the server terminate the
	 * transaction after 5 idle seconds, so that an owner that freezes before its commit
	 * does not keep the lock.
	 */
	private static final String LOCK_POSTGRESQL = """
			select epoch, set_config('idle_in_transaction_session_timeout', '5000', true)
			from %s where service = ? and shard = ? for share""";

	private static final String LOCK_MYSQL = "select epoch from %s where service = ? and shard = ? lock in share mode";

	/**
	 * Inserts or raises epochs. Unlike {@link Dialect#upsert}, this statement and its
	 * MySQL variant never lower an epoch.
	 */
	private static final String UPSERT_POSTGRESQL = """
			insert into %s as t (service, shard, epoch) values %s
			on conflict (service, shard) do update set epoch = excluded.epoch where t.epoch < excluded.epoch""";

	private static final String UPSERT_MYSQL = """
			insert into %s (service, shard, epoch) values %s on duplicate key update epoch = greatest(epoch, values(epoch))""";

	private static final String INSERT = "insert into %s (service, shard, epoch) values %s";

	private static final String RAISE = "update %s set epoch = case when epoch < ? then ? else epoch end where service = ? and shard = ?";

	private static final String EPOCHS_OF_SERVICE = "select shard, epoch from %s where service = ?";

	private static final String DELETE = "delete from %s where service = ? and shard = ? and epoch = ?";

	private final String table;

	public EpochTable(Schema schema) {
		this(schema.named("sm_shard_epoch"));
	}

	public EpochTable(String table) {
		this.table = table;
	}

	/**
	 * Raises the stored epoch of a shard if it is lower than the given epoch. Otherwise
	 * this method only reads the row, and takes no lock.
	 * @param timeoutSeconds how long to wait for the commit of a former owner
	 * @return {@code false} if the stored epoch is higher, which means that the shard has
	 * a newer owner
	 */
	boolean raiseIfLower(Connection connection, Row row, int timeoutSeconds) throws SQLException {
		long epoch = queryEpoch(connection, SELECT_EPOCH, row, timeoutSeconds);
		if (epoch < row.epoch()) {
			raise(connection, List.of(row), timeoutSeconds);
		}
		return epoch <= row.epoch();
	}

	/**
	 * Waits for a former owner to finish a commit that is in progress. Use this method
	 * inside a transaction that still has work to do. It waits by raising the epoch,
	 * which blocks on the former owner's row lock. Except on MySQL, it then rolls back to
	 * a savepoint, because keeping the row locked would make the next owner wait for the
	 * whole transaction.
	 * @return the epoch that was stored before
	 */
	long awaitFormerOwner(Connection connection, Row row, int timeoutSeconds) throws SQLException {
		long epoch = queryEpoch(connection, SELECT_EPOCH, row, timeoutSeconds);
		if (epoch < row.epoch() && Dialect.of(connection) == Dialect.MYSQL) {
			// A rollback to a savepoint would not help on MySQL. InnoDB keeps the row
			// locks, and a rolled-back insert even leaves a gap lock in the index.
			raise(connection, List.of(row), timeoutSeconds);
		}
		else if (epoch < row.epoch()) {
			Savepoint before = connection.setSavepoint();
			raise(connection, List.of(row), timeoutSeconds);
			connection.rollback(before);
		}
		return epoch;
	}

	/**
	 * Raises the stored epochs to the given values, inserts missing rows, and never
	 * lowers an epoch. This method does not start with a locking read. On MySQL, such a
	 * read of a missing row takes a gap lock, so that inserts for different shards would
	 * deadlock.
	 */
	public void raise(Connection connection, Collection<Row> rows, int timeoutSeconds) throws SQLException {
		// All callers lock rows in the same order, so that two batches cannot deadlock.
		List<Row> ordered = rows.stream().sorted(Comparator.comparing(Row::service).thenComparing(Row::shard)).toList();
		Dialect dialect = Dialect.of(connection);
		if (hasUpsert(dialect)) {
			insert(connection, (dialect == Dialect.POSTGRESQL) ? UPSERT_POSTGRESQL : UPSERT_MYSQL, ordered,
					timeoutSeconds);
			return;
		}
		for (Row row : ordered) {
			if (!update(connection, row, timeoutSeconds)) {
				try {
					insert(connection, INSERT, List.of(row), timeoutSeconds);
				}
				catch (SQLException ex) {
					// A primary key violation means that another transaction has inserted
					// the row concurrently, so update that row instead.
					if (!SqlErrors.isConstraintViolation(ex) || !update(connection, row, timeoutSeconds)) {
						throw ex;
					}
				}
			}
		}
	}

	/**
	 * Whether the database can insert a row or raise its epoch in a single statement. On
	 * other databases, an update acquires the row lock. Callers detect the dialect for
	 * each connection, because tenants may use different database products.
	 */
	private static boolean hasUpsert(Dialect dialect) {
		return dialect == Dialect.POSTGRESQL || dialect == Dialect.MYSQL;
	}

	/**
	 * Locks a row, and raises its epoch if it is lower than the given epoch.
	 * @return {@code false} if the row is missing
	 */
	private boolean update(Connection connection, Row row, int timeoutSeconds) throws SQLException {
		return Statements.execute(connection, timeoutSeconds, RAISE.formatted(this.table),
				List.of(row.epoch(), row.epoch(), row.service(), row.shard())) > 0;
	}

	/**
	 * Locks the row of a shard until the transaction ends, and raises its epoch if it is
	 * lower than the given epoch.
	 * <p>
	 * Guarantee O2: a locking read either sees the latest epoch or fails. A plain read
	 * could return a stale epoch from the transaction's snapshot, and let a former owner
	 * commit.
	 * @return {@code false} if the shard has a newer owner
	 */
	boolean lock(Connection connection, Row row, int timeoutSeconds) throws SQLException {
		Dialect dialect = Dialect.of(connection);
		String sql = switch (dialect) {
			case POSTGRESQL -> LOCK_POSTGRESQL;
			case MYSQL -> LOCK_MYSQL;
			// A plain read is enough here, because raise() below always locks the row
			// first on these databases.
			case H2, OTHER -> SELECT_EPOCH;
		};
		// The read has no query timeout, because the driver would have to start a timer
		// for every commit. The read can only be blocked by a transaction that raises the
		// epoch, and such a transaction is usually short.
		long epoch = hasUpsert(dialect) ? queryEpoch(connection, sql, row, 0) : NO_EPOCH;
		if (epoch < row.epoch()) {
			raise(connection, List.of(row), timeoutSeconds);
			epoch = queryEpoch(connection, sql, row, 0);
		}
		return epoch == row.epoch();
	}

	/**
	 * Whether the shard has a row, and its stored epoch is lower than the given epoch.
	 */
	public boolean hasLowerEpoch(Connection connection, Row row) throws SQLException {
		long epoch = queryEpoch(connection, SELECT_EPOCH, row, 0);
		return epoch != NO_EPOCH && epoch < row.epoch();
	}

	public List<Row> list(Connection connection, String service) throws SQLException {
		return Statements.query(connection, 0, EPOCHS_OF_SERVICE.formatted(this.table), List.of(service),
				(result, number) -> new Row(service, result.getString(1), result.getLong(2)));
	}

	/** Returns the rows of the given shards of a service. */
	List<Row> list(Connection connection, String service, List<String> shards) throws SQLException {
		String sql = EPOCHS_OF_SERVICE.formatted(this.table) + " and shard in (" + repeat("?", shards.size(), ", ")
				+ ")";
		return Statements.query(connection, 0, sql, Stream.<Object>concat(Stream.of(service), shards.stream()).toList(),
				(result, number) -> new Row(service, result.getString(1), result.getLong(2)));
	}

	/** Deletes the given rows. A row whose epoch has changed in the meantime is kept. */
	public void delete(Connection connection, Collection<Row> rows, int timeoutSeconds) throws SQLException {
		String sql = DELETE.formatted(this.table);
		try (PreparedStatement statement = Statements.prepare(connection, timeoutSeconds, sql, List.of())) {
			for (Row row : rows) {
				statement.setString(1, row.service());
				statement.setString(2, row.shard());
				statement.setLong(3, row.epoch());
				statement.addBatch();
			}
			statement.executeBatch();
		}
	}

	private long queryEpoch(Connection connection, String sql, Row row, int timeoutSeconds) throws SQLException {
		List<Long> found = Statements.query(connection, timeoutSeconds, sql.formatted(this.table),
				List.of(row.service(), row.shard()), (result, number) -> result.getLong(1));
		return found.isEmpty() ? NO_EPOCH : found.get(0);
	}

	/**
	 * Inserts all rows with one statement instead of a JDBC batch. MariaDB's driver sends
	 * a batch of inserts in a form that fails with {@code binlog_format=STATEMENT}.
	 */
	private void insert(Connection connection, String sql, List<Row> rows, int timeoutSeconds) throws SQLException {
		Statements.execute(connection, timeoutSeconds,
				sql.formatted(this.table, repeat("(?, ?, ?)", rows.size(), ", ")),
				rows.stream().<Object>flatMap((row) -> Stream.of(row.service(), row.shard(), row.epoch())).toList());
	}

	/**
	 * A row of the table, which holds the epoch of one shard. The names of the service
	 * and the shard are encoded by {@link PortableName}, so that no collation, such as a
	 * case-insensitive one, can treat two different names as equal.
	 */
	public record Row(String service, String shard, long epoch) {

		public static Row of(Shard shard) {
			return new Row(PortableName.of(ManagedShard.of(shard).fencedService()), PortableName.of(shard.id()),
					shard.epoch());
		}

	}

}
