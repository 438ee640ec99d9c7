package dev.sm.internal.state.table;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import javax.sql.DataSource;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.concurrent.StatementPermits;
import dev.sm.internal.concurrent.Threads;
import dev.sm.internal.fence.DataSources;
import dev.sm.internal.fence.DatabaseLease;
import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.fence.EpochTable;
import dev.sm.internal.fence.EpochTable.Row;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.fence.OpenTransactions.TransactionState;
import dev.sm.internal.fence.StoredNames;
import dev.sm.internal.jdbc.ApplicationPool;
import dev.sm.internal.jdbc.Batches;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.jdbc.Statements;
import dev.sm.internal.keyed.Limits;
import dev.sm.internal.keyed.sql.PacketLimit;
import dev.sm.internal.keyed.sql.PortableName;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.schema.Sha256;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.receipt.ReceiptTable;
import dev.sm.internal.state.table.StateTable.Change;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.TransientDataAccessResourceException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The state table in the application's database. Outside a transaction, each write of
 * this class is an auto-committed statement that also checks the fence, which is the
 * shard's epoch in the epoch table. So an owner that freezes or crashes during such a
 * write leaves no lock that the next owner would have to wait for. Thread-safe.
 */
public final class JdbcStateTable extends StateTable {

	/**
	 * The number of recently flushed keys to remember. It is meant to exceed the number
	 * of keys that write-behind states flush during a typical transaction.
	 */
	private static final int REMEMBERED_FLUSHED_KEYS = 20_000;

	private static final Duration SECOND_CONNECTION_TIMEOUT = Duration.ofSeconds(2);

	/** The most receipts in one insert. */
	private static final int MAX_RECEIPTS = 200;

	private final JdbcFencedTransactions fence;

	private final DatabaseMonitor monitor;

	private final DataSource dataSource;

	private final JdbcTemplate jdbc;

	private final EpochTable epochs;

	private final ReceiptTable receiptTable;

	private final StoredNames storedNames;

	private final Sharing sharing;

	/** Limits the shared writes to 80% of the connection pool. */
	private final StatementPermits writePermits;

	private final SharedReads sharedReads;

	private final StatePages pages;

	private final String epochTable;

	private final String table;

	private final StateSql sql;

	private final int defaultIsolation;

	private final PacketLimit packets;

	private final RecentWrites flushedKeys = new RecentWrites(REMEMBERED_FLUSHED_KEYS, System.nanoTime());

	/**
	 * Detects the dialect of the database, and checks that the tables exist, or creates
	 * them.
	 * @throws IllegalStateException if the database or the table is not available
	 */
	public JdbcStateTable(JdbcFencedTransactions fence, DatabaseMonitor monitor, Schema schema) {
		this.fence = fence;
		this.monitor = monitor;
		this.dataSource = fence.requireOneDatabase("A keyed state");
		this.jdbc = new JdbcTemplate(this.dataSource);
		try (Connection connection = this.dataSource.getConnection()) {
			Dialect dialect = Dialect.require(connection, "A keyed state");
			schema.prepare(connection, Schema.Script.STATE);
			schema.prepare(connection, Schema.Script.RECEIPT);
			this.table = schema.qualified(connection, "sm_keyed_state");
			this.epochTable = schema.qualified(connection, "sm_shard_epoch");
			this.sql = StateSql.of(dialect, this.table, this.epochTable);
			this.epochs = new EpochTable(this.epochTable);
			this.receiptTable = new ReceiptTable(schema.qualified(connection, "sm_receipt"), dialect,
					this.sql.timeoutSeconds());
			this.sharing = Sharing.of(connection);
			this.defaultIsolation = connection.getTransactionIsolation();
			this.packets = PacketLimit.of(connection);
		}
		catch (SQLException ex) {
			throw new IllegalStateException("The database for keyed states failed: " + ex.getMessage(), ex);
		}
		this.storedNames = new StoredNames(fence, schema);
		this.writePermits = new StatementPermits(
				Math.max(1, ApplicationPool.size(this.dataSource).orElse(10) * 8 / 10));
		// Reads have permits of their own, so that they do not wait for commits.
		this.sharedReads = new SharedReads(this, this.sql, monitor, this.writePermits.sibling());
		this.pages = new StatePages(this.jdbc, this.sql);
	}

	@Override
	public PacketLimit packets() {
		return this.packets;
	}

	@Override
	public DatabaseLease watch(Runnable onReplaced) {
		return this.monitor.watch(onReplaced);
	}

	@Override
	public Duration maxWait(Duration shortTimeout) {
		return ApplicationPool.maxWait(this.dataSource, shortTimeout);
	}

	/** Returns the fence that checks this table's transactions. */
	public JdbcFencedTransactions fence() {
		return this.fence;
	}

	/** Returns the qualified name of this table. */
	public String name() {
		return this.table;
	}

	public String epochTableName() {
		return this.epochTable;
	}

	public Sharing sharing() {
		return this.sharing;
	}

	public StatementPermits writePermits() {
		return this.writePermits;
	}

	/** Returns a derived table of new rows, with the columns and types of this table. */
	public String valuesTable(int rows) {
		return this.sql.valuesTable(rows);
	}

	public ReceiptTable receipts() {
		return this.receiptTable;
	}

	@Override
	public boolean markDirty(Shard shard) {
		if (!this.fence.isRaisedInPrimary(shard)) {
			this.fence.raise(shard, List::of);
		}
		return onSeparateConnection((connection) -> {
			boolean wasDirty = this.epochs.hasLowerEpoch(connection, dirtyMarker(shard));
			this.epochs.raise(connection, List.of(dirtyMarker(shard)), this.sql.timeoutSeconds());
			return wasDirty;
		});
	}

	@Override
	public void markClean(Shard shard) {
		onSeparateConnection((connection) -> {
			this.epochs.delete(connection, List.of(dirtyMarker(shard)), this.sql.timeoutSeconds());
			return true;
		});
	}

	/**
	 * Returns the row of the epoch table that marks a shard as dirty, which means that
	 * its owner may have unwritten write-behind changes. The row has the owner's epoch,
	 * and a service name that no real service can have, so it cannot collide with a row
	 * of the fence.
	 */
	private static Row dirtyMarker(Shard shard) {
		return new Row(PortableName.of(ManagedShard.of(shard).fencedService() + "/unwritten"),
				PortableName.of(shard.id()), shard.epoch());
	}

	@Override
	public StateRow readLatest(StateKey key) {
		TransactionState transaction = this.fence.transactions().current();
		// Use a second connection only if this thread's connection could return a stale
		// row. If every transaction requested a second connection, the transactions could
		// exhaust the pool and deadlock.
		Supplier<StateRow> separateRead = () -> onSeparateConnection(
				(connection) -> read(connection, key.primaryKey(), false));
		if (readsReplica()) {
			return separateRead.get();
		}
		boolean mayBeStale = transaction != null && readsSnapshot()
				&& this.flushedKeys.mayBeWrittenSince(key, transaction.beganNanos());
		return mayBeStale ? readWithTimeout(key, separateRead) : read(key);
	}

	/**
	 * Reads a row on a second connection, and fails after a short timeout. The read runs
	 * on another thread, because the pool's timeout cannot be shortened for one request.
	 * A long wait could be a deadlock: the caller may hold row locks that all other
	 * connections of the pool are waiting for.
	 */
	private static StateRow readWithTimeout(StateKey key, Supplier<StateRow> read) {
		CompletableFuture<StateRow> row = CompletableFuture.supplyAsync(read,
				(task) -> Threads.create("sm-state-read", task).start());
		if (!Futures.await(row, SECOND_CONNECTION_TIMEOUT) && !row.isDone()) {
			throw new TransientDataAccessResourceException("A value of state '" + key.state()
					+ "' is newer than this transaction's snapshot, and no second connection was free to read it. Try the transaction again");
		}
		return Futures.join(row);
	}

	/**
	 * Whether this thread is in a transaction whose isolation is above READ COMMITTED.
	 * Such a transaction reads from a snapshot, and does not see later commits of other
	 * transactions.
	 */
	public boolean readsSnapshot() {
		return TransactionSynchronizationManager.isActualTransactionActive()
				&& Objects.requireNonNullElse(TransactionSynchronizationManager.getCurrentTransactionIsolationLevel(),
						this.defaultIsolation) > Connection.TRANSACTION_READ_COMMITTED;
	}

	/**
	 * Whether this thread's reads may go to a replica, which can lag behind. A lazy data
	 * source can send read-only transactions there.
	 */
	public boolean readsReplica() {
		return TransactionSynchronizationManager.isCurrentTransactionReadOnly() && DataSources.isLazy(this.dataSource);
	}

	/** Reads a row, in this thread's transaction if it has one. */
	public StateRow read(StateKey key) {
		StateRow row = this.sharedReads.isAllowed() ? this.sharedReads.read(key) : null;
		return (row != null) ? row
				: inCurrentTransaction((connection) -> read(connection, key.primaryKey(), readsReplica()));
	}

	StateRow read(Connection connection, List<Object> primaryKey, boolean replicaAllowed) throws SQLException {
		return Statements.query(connection, 0, this.sql.readRow(), primaryKey, (row, number) -> {
			if (row.getBoolean(4) && !replicaAllowed) {
				throw this.monitor.refuseStaleRead();
			}
			return (row.getObject(1) != null) ? StateSql.mapRow(row) : StateRow.ABSENT;
		}).get(0);
	}

	/**
	 * Locks the row of a key until this thread's transaction ends, and returns the row.
	 * The lock is taken with an upsert, which gives the row a new version, or inserts a
	 * row without a value if the key has none. A locking read is not sufficient, because
	 * it cannot lock a missing row. The upsert also ensures that the current row is read,
	 * because a transaction sees its own writes regardless of its snapshot.
	 * @param seconds how long to wait for the lock
	 */
	public StateRow lock(StateKey key, int seconds) {
		byte[] keyBytes = key.keyBytes();
		this.packets.requireFits(() -> "A key of state '" + key.state() + "'", keyBytes);
		List<Object> parameters = keyArgs(key, keyBytes, StateRow.nextVersion());
		return inCurrentTransaction((connection) -> {
			String lockAndRead = this.sql.lockAndReadRow();
			if (lockAndRead == null) {
				Statements.execute(connection, Math.min(this.sql.timeoutSeconds(), seconds), this.sql.lockRow(),
						parameters);
				return read(connection, key.primaryKey(), false);
			}
			// Locking and reading in one statement saves a round trip, during which
			// other updates of the key would wait for the lock.
			List<StateRow> found = Statements.query(connection, seconds, lockAndRead, parameters,
					(row, number) -> StateSql.mapRow(row));
			return found.isEmpty() ? StateRow.ABSENT : found.get(0);
		});
	}

	/**
	 * Writes a row in this thread's transaction, or deletes it if the new row has no
	 * value. The caller must have fenced that transaction.
	 * @param expected the content that the stored row must have, or
	 * {@link StateRow#ABSENT} if the row must not exist
	 * @return false if the stored row differs from the expected row
	 */
	public boolean replace(StateKey key, StateRow expected, StateRow next) {
		return inCurrentTransaction((connection) -> replace(connection, key, expected, next,
				this.sql.singleRowTimeoutSeconds(), List.of()));
	}

	/**
	 * Like {@link #replace(StateKey, StateRow, StateRow)}, for a transaction of sm, which
	 * has no timeout to end the wait for the row's lock.
	 */
	public boolean replaceWithTimeout(StateKey key, StateRow expected, StateRow next) {
		return inCurrentTransaction(
				(connection) -> replace(connection, key, expected, next, this.sql.timeoutSeconds(), List.of()));
	}

	/**
	 * Inserts receipts in this thread's transaction, and throws if any of them already
	 * exists.
	 */
	public void insertReceipts(List<Receipt> receipts) {
		for (List<Receipt> batch : Batches.split(receipts, MAX_RECEIPTS, this.packets.batchBytes(),
				(receipt) -> receipt.answer().length)) {
			inCurrentTransaction((connection) -> this.receiptTable.insert(connection, batch));
		}
	}

	/** Reads receipts. This thread must have no transaction. */
	public List<Receipt> findReceipts(StateKey key, List<String> requestHashes) {
		return this.sharedReads.isAllowed() ? this.sharedReads.receipts(requestHashes)
				: autoCommitted((connection) -> this.receiptTable.find(connection, key, requestHashes));
	}

	/**
	 * Deletes expired receipts page by page. Each page commits separately, and the
	 * connection is returned to the pool between pages.
	 */
	public void deleteExpiredReceipts(long nowEpochMillis) {
		OptionalLong next = OptionalLong.of(Long.MIN_VALUE);
		while (next.isPresent()) {
			long fromEpochMillis = next.getAsLong();
			next = onSeparateConnection(
					(connection) -> this.receiptTable.deleteExpiredPage(connection, fromEpochMillis, nowEpochMillis));
		}
	}

	/**
	 * Writes a row, or deletes it if the new row has no value, in an auto-committed
	 * statement that also checks the fence. This thread must have no transaction.
	 * @param expected the content that the stored row must have, or
	 * {@link StateRow#ABSENT} if the row must not exist
	 * @return false if the stored row differs from the expected row, or the epoch table
	 * does not have the shard's epoch
	 */
	public boolean replaceAndCommit(StateKey key, StateRow expected, StateRow next, Shard shard) {
		// Guarantee O2: no fenced transaction surrounds this write, so the statement
		// itself must check the epoch. Otherwise a former owner could still write.
		return autoCommitted((connection) -> replace(connection, key, expected, next,
				this.sql.singleRowTimeoutSeconds(), List.of(shard)));
	}

	/** Throws if a shard has a later owner. This thread must have no transaction. */
	public void requireLatestOwner(Shard shard) {
		autoCommitted((connection) -> {
			checkOwnerAndRestoreFence(connection, shard);
			return true;
		});
	}

	/**
	 * Throws if this instance no longer holds a shard, or the shard has a later owner. It
	 * also restores the shard's row in the epoch table if someone has deleted it, because
	 * all fenced statements fail without that row.
	 */
	private void checkOwnerAndRestoreFence(Connection connection, Shard shard) {
		shard.requireHeld();
		this.fence.raiseEpochOrThrow(connection, shard);
		shard.requireHeld();
	}

	/**
	 * Deletes, updates or inserts a row if the stored row matches the expected row, and
	 * returns whether it matched.
	 * @param fenced the shards whose epochs the statement must check too, if any
	 */
	private boolean replace(Connection connection, StateKey key, StateRow expected, StateRow next, int timeoutSeconds,
			List<Shard> fenced) throws SQLException {
		List<Object> parameters = new ArrayList<>();
		String condition = fenced.isEmpty() ? "" : "and " + buildFenceCheck(fenced, parameters);
		// The old and the new value may each fit into a packet, but not both.
		boolean byHash = this.packets.isLimited() && expected.json != null
				&& (long) expected.jsonBytes() + next.jsonBytes() > this.packets.batchBytes();
		String sql;
		List<Object> all;
		if (next.json == null) {
			sql = this.sql.deleteUnchangedRow(byHash, condition);
			all = unchangedRowArgs(key, expected, byHash);
		}
		else if (expected != StateRow.ABSENT) {
			sql = this.sql.updateUnchangedRow(byHash, condition);
			all = unchangedRowArgs(key, expected, byHash);
			all.addAll(0, List.of(next.version, next.json, next.writtenAtEpochMillis));
		}
		else {
			sql = this.sql.insertRow(condition);
			all = newRowArgs(key, next);
		}
		all.addAll(parameters);
		// Deleting a missing row needs no statement.
		if (next.json == null && expected == StateRow.ABSENT) {
			return true;
		}
		try {
			return Statements.execute(connection, timeoutSeconds, sql, all) > 0;
		}
		catch (SQLException ex) {
			// The row to insert already exists.
			if (SqlErrors.isConstraintViolation(ex)) {
				return false;
			}
			throw ex;
		}
	}

	@Override
	public boolean write(List<Change> changes) {
		List<Shard> shards = changes.stream().map(Change::shard).distinct().toList();
		try {
			return onSeparateConnection((connection) -> {
				if (write(connection, changes, shards)) {
					return true;
				}
				// With several shards, it is unknown which of them failed the fence
				// check. The caller finds out by writing each shard separately.
				if (shards.size() > 1) {
					return false;
				}
				checkOwnerAndRestoreFence(connection, shards.get(0));
				return write(connection, changes, shards);
			});
		}
		catch (ShardNotHeldException ex) {
			return false;
		}
		finally {
			long nowNanos = System.nanoTime();
			changes.forEach((change) -> this.flushedKeys.recordWrite(change.key(), nowNanos));
		}
	}

	/**
	 * Writes changes with at most two statements: an upsert for new values, and a delete
	 * for removed values. Returns false if any shard fails the fence check.
	 */
	private boolean write(Connection connection, List<Change> changes, List<Shard> shards) throws SQLException {
		List<Object> fenceArgs = new ArrayList<>();
		String fenceCheck = buildFenceCheck(shards, fenceArgs);
		List<Change> written = changes.stream().filter((change) -> change.row().json != null).toList();
		List<Change> removed = changes.stream().filter((change) -> change.row().json == null).toList();
		boolean changed = true;
		if (!written.isEmpty()) {
			List<Object> parameters = new ArrayList<>();
			written.forEach((change) -> parameters.addAll(newRowArgs(change.key(), change.row())));
			String sql = this.sql.upsertRows(written.size(), fenceCheck);
			changed = Statements.execute(connection, this.sql.timeoutSeconds(), sql, concat(parameters, fenceArgs)) > 0;
		}
		if (!removed.isEmpty()) {
			List<Object> parameters = new ArrayList<>();
			removed.forEach((change) -> parameters.addAll(keyArgs(change.key())));
			parameters.add(StateRow.nextVersion());
			String sql = this.sql.deleteRows(removed.size(), fenceCheck);
			changed &= Statements.execute(connection, this.sql.timeoutSeconds(), sql,
					concat(parameters, fenceArgs)) > 0;
		}
		// If a statement has changed no row, either the fence check failed, or there was
		// nothing to do, as when deleting missing rows. To distinguish these cases, run
		// the fence check as a separate query.
		String fenceQuery = "select " + fenceCheck;
		return changed || Statements.query(connection, 0, fenceQuery, fenceArgs, (row, n) -> row.getBoolean(1)).get(0);
	}

	/**
	 * Returns an SQL condition that is true if none of the given shards has a later
	 * owner, and adds the condition's parameters to the list.
	 */
	private String buildFenceCheck(List<Shard> shards, List<Object> parameters) {
		for (Shard shard : shards) {
			Row row = Row.of(shard);
			Collections.addAll(parameters, row.service(), row.shard(), row.epoch());
		}
		return this.sql.fenceCheck(shards.size());
	}

	@Override
	public Stream<Map.Entry<String, StateRow>> scan(String service, String state) {
		return this.pages.rows(service, state, StatePages.MIN_ROWS);
	}

	@Override
	public List<String> storedStates(String service) {
		return this.storedNames.list(StoredNames.Kind.STATE, PortableName.of(service));
	}

	@Override
	public void atomically(Shard shard, Runnable updates) {
		Consumer<TransactionState> fenced = (transaction) -> {
			this.fence.joinPrimaryTransaction(shard);
			updates.run();
		};
		TransactionState callers = this.fence.transactions().current();
		if (callers != null) {
			fenced.accept(callers);
		}
		else {
			this.fence.transactions().inNewTransaction(TransactionDefinition.ISOLATION_DEFAULT, fenced);
		}
	}

	@Override
	public void recordWrite(StateKey key) {
		this.flushedKeys.recordWrite(key, System.nanoTime());
	}

	@Override
	public List<StateRow> sample(String service, String state, int limit) {
		AtomicLong bytes = new AtomicLong();
		return this.pages.rows(service, state, limit)
			.map(Map.Entry::getValue)
			.limit(limit)
			.takeWhile((row) -> bytes.getAndAdd(row.jsonBytes()) < Limits.MAX_JSON_BYTES)
			.toList();
	}

	@Override
	public void deleteExpired(String service, String state, long writtenUntilEpochMillis) {
		String delete = this.sql.deleteExpiredRow();
		List<Object> parameters = List.of(PortableName.of(service), state, writtenUntilEpochMillis);
		// Delete and commit one row at a time, so that the cleanup never waits for a row
		// while it has locked another. Otherwise the cleanup could deadlock with the
		// application's transactions, and make them fail.
		this.pages.expiredKeys(service, state, writtenUntilEpochMillis)
			.forEach((hashes) -> onSeparateConnection((connection) -> {
				for (String hash : hashes) {
					Statements.execute(connection, this.sql.timeoutSeconds(), delete,
							concat(parameters, List.of(hash)));
				}
				return true;
			}));
	}

	/** Runs work in auto-commit mode. This thread must have no transaction. */
	public <T> T autoCommitted(ConnectionCallback<T> work) {
		return inCurrentTransaction(Statements.autoCommitted(work));
	}

	public <T> T inCurrentTransaction(ConnectionCallback<T> work) {
		return inCurrentTransaction(this.table, work);
	}

	/**
	 * Runs work on the connection of this thread's transaction, or on one from the pool
	 * if there is no transaction.
	 * @param table the table that the work uses, for error messages
	 */
	public <T> T inCurrentTransaction(String table, ConnectionCallback<T> work) {
		Connection connection = DataSourceUtils.getConnection(this.dataSource);
		try {
			return work.doInConnection(connection);
		}
		catch (SQLException ex) {
			throw translate(table, ex);
		}
		finally {
			DataSourceUtils.releaseConnection(connection, this.dataSource);
		}
	}

	/**
	 * Runs work in auto-commit mode on a separate connection, so that the work is
	 * independent of any transaction of this thread.
	 */
	public <T> T onSeparateConnection(ConnectionCallback<T> work) {
		try (Connection connection = this.dataSource.getConnection()) {
			return Statements.autoCommitted(work).doInConnection(connection);
		}
		catch (SQLException ex) {
			throw translate(this.table, ex);
		}
	}

	private DataAccessException translate(String table, SQLException ex) {
		this.monitor.recordFailure(ex);
		return Objects.requireNonNullElseGet(this.jdbc.getExceptionTranslator().translate(table, null, ex),
				() -> new UncategorizedSQLException(table, null, ex));
	}

	/**
	 * Returns the SQL parameters that identify a key's row (service, state and hash of
	 * the key), followed by the given parameters.
	 */
	private static List<Object> keyArgs(StateKey key, Object... others) {
		return concat(key.primaryKey(), List.of(others));
	}

	private static List<Object> newRowArgs(StateKey key, StateRow row) {
		return keyArgs(key, key.keyBytes(), row.version, Objects.requireNonNull(row.json), row.writtenAtEpochMillis);
	}

	/** Returns the SQL parameters that match a key's row only if it is unchanged. */
	private static List<Object> unchangedRowArgs(StateKey key, StateRow row, boolean byHash) {
		byte[] json = (row.json != null) ? row.json : new byte[0];
		return keyArgs(key, row.version, row.writtenAtEpochMillis, byHash ? Sha256.of(json) : json);
	}

	private static List<Object> concat(List<Object> first, List<Object> second) {
		List<Object> all = new ArrayList<>(first);
		all.addAll(second);
		return all;
	}

}
