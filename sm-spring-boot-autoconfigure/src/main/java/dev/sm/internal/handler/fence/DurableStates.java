package dev.sm.internal.handler.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;

import javax.sql.DataSource;

import dev.sm.internal.concurrent.DaemonThreads;
import dev.sm.internal.handler.fence.KeyedTable.RowKey;
import dev.sm.internal.handler.fence.KeyedTable.Stored;
import dev.sm.internal.handler.fence.LoadedValues.Access;
import dev.sm.internal.handler.fence.LoadedValues.Loaded;
import dev.sm.internal.handler.fence.LoadedValues.ValueId;
import dev.sm.internal.handler.fence.OpenTransactions.Open;
import dev.sm.internal.handler.fence.OpenTransactions.Outcome;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.state.StateValues;
import dev.sm.internal.state.keyed.DefaultKeyedStates;
import dev.sm.internal.state.keyed.KeyLocks;
import dev.sm.shard.Shard;
import dev.sm.shard.ShardNotHeldException;
import dev.sm.state.KeyedState;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataRetrievalFailureException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Keyed states in the application's database. An update takes one of two ways:
 * <ul>
 * <li>In a transaction, it locks and reads the row. So the database orders the updates,
 * finds deadlocks, also with the application's own rows, and undoes savepoints. Until the
 * transaction ends, readers of the key ask the database.
 * <li>Otherwise it changes the value from memory, and writes it with one statement, which
 * checks the fence too. An owner that freezes then holds no lock in the database.
 * </ul>
 * Thread-safe.
 */
public final class DurableStates implements DefaultKeyedStates.Durable, AutoCloseable {

	private static final Logger logger = LoggerFactory.getLogger(DurableStates.class);

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	/** How long a read waits for a write whose outcome is unknown. */
	private static final int SETTLE_SECONDS = 1;

	private static final int WATCH_SECONDS = 5;

	private final ScheduledExecutorService watch = Executors
		.newSingleThreadScheduledExecutor(DaemonThreads.named("sm-fence"));

	private final JdbcFencedTransactions fence;

	private final Function<String, Shard> owners;

	private final DataSource dataSource;

	private final KeyedTable table;

	private final int defaultIsolation;

	private final LoadedValues memory;

	/** Where updates wait before they take a connection, so that a hot key needs one. */
	private final KeyLocks queues = new KeyLocks();

	/**
	 * Keeps the two ways apart. It is taken only with a connection in hand: otherwise
	 * those that wait for it could have all connections of the pool.
	 */
	private final KeyLocks claims = new KeyLocks();

	private final Set<Running> changes = ConcurrentHashMap.newKeySet();

	/**
	 * Prepares the table.
	 * @param owners returns the held shard of a key, or throws
	 * @param capacity the heap for the values of all states, in bytes
	 * @throws IllegalStateException if the database or the table is not available
	 */
	public DurableStates(JdbcFencedTransactions fence, Schema schema, Function<String, Shard> owners, long capacity) {
		DataSource dataSource = fence.homeDataSource();
		if (dataSource == null || routes(dataSource)) {
			throw new IllegalStateException("A durable state has one value for each key, so it needs one database. The"
					+ " application has no primary transaction manager, or its DataSource routes among databases."
					+ " Mark a transaction manager @Primary whose DataSource does not route. With read replicas, use"
					+ " LazyConnectionDataSourceProxy.setReadOnlyDataSource. With tenants, put the tenant into the key");
		}
		try (Connection connection = dataSource.getConnection()) {
			this.table = new KeyedTable(schema, connection.getMetaData().getDatabaseProductName(),
					(int) TIMEOUT.toSeconds());
			schema.prepare(connection, Schema.Script.KEYED);
			this.defaultIsolation = connection.getTransactionIsolation();
		}
		catch (SQLException ex) {
			throw new IllegalStateException("The database for durable states failed: " + ex.getMessage(), ex);
		}
		this.fence = fence;
		this.owners = owners;
		this.dataSource = dataSource;
		this.memory = new LoadedValues(capacity);
	}

	/** Looks at the fence from now on, because a read from memory does not. */
	public void watchFence(String service) {
		this.watch.scheduleWithFixedDelay(() -> this.fence.compareEpochs(service), WATCH_SECONDS, WATCH_SECONDS,
				TimeUnit.SECONDS);
	}

	@Override
	public void close() {
		this.watch.shutdown();
	}

	private static boolean routes(DataSource dataSource) {
		try {
			return dataSource.isWrapperFor(AbstractRoutingDataSource.class);
		}
		catch (SQLException ex) {
			return false;
		}
	}

	@Override
	public <V> KeyedState<V> create(String name, Class<V> type) {
		return new KeyedState<>() {

			@Override
			public @Nullable V get(String key) {
				return new Entry<>(new ValueId(name, key), type, true).get();
			}

			@Override
			public @Nullable V update(String key, UnaryOperator<@Nullable V> change) {
				return new Entry<>(new ValueId(name, key), type, true).update(change);
			}

			@Override
			public void remove(String key) {
				new Entry<>(new ValueId(name, key), type, false).update((unread) -> null);
			}

		};
	}

	private boolean isInTransaction() {
		return TransactionSynchronizationManager.isActualTransactionActive() || this.fence.isInOwnTransaction();
	}

	/**
	 * Whether this thread's transaction must not see the latest values, which memory has.
	 */
	private boolean readsSnapshot() {
		return TransactionSynchronizationManager.isActualTransactionActive()
				&& Objects.requireNonNullElse(TransactionSynchronizationManager.getCurrentTransactionIsolationLevel(),
						this.defaultIsolation) > Connection.TRANSACTION_READ_COMMITTED
				&& this.fence.isInOwnTransaction();
	}

	/** One call for one key, under one ownership. */
	private final class Entry<V> {

		private final LoadedValues memory = DurableStates.this.memory;

		private final KeyedTable table = DurableStates.this.table;

		private final JdbcFencedTransactions fence = DurableStates.this.fence;

		private final DataSource dataSource = DurableStates.this.dataSource;

		private final ValueId id;

		private final Class<V> type;

		private final Shard shard;

		/** Whether the call needs the stored value. A removal does not. */
		private final boolean reads;

		Entry(ValueId id, Class<V> type, boolean reads) {
			this.reads = reads;
			this.id = id;
			this.type = type;
			this.shard = DurableStates.this.owners.apply(id.key());
		}

		@Nullable V get() {
			Loaded loaded = readsSnapshot() ? null : this.memory.get(this.id, this.shard);
			V value;
			if (loaded != null) {
				value = value(loaded);
			}
			else if (this.memory.isInDoubt(this.id) && !this.memory.isBeingWritten(this.id) && !isInTransaction()) {
				value = value(settleOrLoad());
			}
			else {
				value = value(load());
			}
			this.shard.requireHeld();
			return value;
		}

		private Loaded load() {
			boolean onlyWriter = isOnlyWriter();
			Connection connection = DataSourceUtils.getConnection(this.dataSource);
			Access read = this.memory.beginRead(this.id);
			Loaded keep = null;
			try {
				Loaded loaded = decode(this.table.read(connection, key()));
				keep = (onlyWriter && seesLatest(connection)) ? loaded : null;
				return loaded;
			}
			catch (SQLException ex) {
				throw translate(ex);
			}
			finally {
				this.memory.endRead(read, keep);
				DataSourceUtils.releaseConnection(connection, this.dataSource);
			}
		}

		/**
		 * A row that is locked, or takes no writes, can still be read. The doubt then
		 * stays.
		 */
		private Loaded settleOrLoad() {
			try {
				return this.fence.call(this.shard, this::settle);
			}
			catch (DataAccessException ex) {
				return load();
			}
		}

		/**
		 * Loads with the lock, which waits for a commit that is still on its way. The row
		 * gets a new version, and stays even without a value. So a late statement fails.
		 */
		private Loaded settle() {
			Pending pending = begin(false);
			try {
				pending.written = decode(pending.lock(SETTLE_SECONDS));
				return pending.written;
			}
			catch (SQLException ex) {
				throw translate(ex);
			}
		}

		/**
		 * A shard that was added before the first state was declared has no fence yet.
		 */
		private boolean isOnlyWriter() {
			if (!this.fence.isRaisedAtHome(this.shard) && !isInTransaction()) {
				this.fence.raise(this.shard, List::of);
			}
			return this.fence.isRaisedAtHome(this.shard);
		}

		/** A transaction may read an old snapshot, or a replica. */
		private boolean seesLatest(Connection connection) throws SQLException {
			if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()
					&& JdbcFencedTransactions.isLazy(this.dataSource)) {
				return false;
			}
			return connection.getAutoCommit() || !TransactionSynchronizationManager.hasResource(this.dataSource)
					|| connection.getTransactionIsolation() == Connection.TRANSACTION_READ_COMMITTED;
		}

		@SuppressWarnings("try")
		@Nullable V update(UnaryOperator<@Nullable V> change) {
			if (DurableStates.this.changes.contains(new Running(this.id, Thread.currentThread()))) {
				throw new IllegalStateException("An update of state '" + this.id.state()
						+ "' updates its own key. Return the new value instead");
			}
			if (this.fence.isInOwnTransaction()) {
				// not call(), which would doom the transaction if the change throws
				this.fence.join(this.shard);
				return updateInTransaction(change, true);
			}
			if (isInTransaction()) {
				return updateInNewTransaction(change);
			}
			// a thread with a connection or an EntityManager must not wait for one
			// without
			boolean hasNothing = TransactionSynchronizationManager.getResourceMap().isEmpty();
			try (KeyLocks.Lock queue = hasNothing ? lock(DurableStates.this.queues) : null) {
				// JPA would need a second connection if the change used it
				Optional<Updated<V>> updated = (this.table.canReplace() && this.fence.isPlainJdbc() && isOnlyWriter())
						? updateAtOnce(change) : Optional.empty();
				return updated.isPresent() ? updated.get().value() : updateInNewTransaction(change);
			}
		}

		/**
		 * @return empty if it did not call the change, because the value is not certain
		 * without the lock of its row
		 */
		@SuppressWarnings("try")
		private Optional<Updated<V>> updateAtOnce(UnaryOperator<@Nullable V> change) {
			Connection connection = DataSourceUtils.getConnection(this.dataSource);
			boolean lent = !TransactionSynchronizationManager.hasResource(this.dataSource);
			if (lent) {
				// The change uses it too, also for transactions. Otherwise all
				// connections
				// of the pool could wait for a second one.
				TransactionSynchronizationManager.bindResource(this.dataSource, new ConnectionHolder(connection));
			}
			try (KeyLocks.Lock claim = lock(DurableStates.this.claims)) {
				if (this.memory.isBeingWritten(this.id) || this.memory.isInDoubt(this.id)) {
					return Optional.empty();
				}
				boolean autoCommit = connection.getAutoCommit();
				connection.setAutoCommit(true);
				try {
					return Optional.of(replace(connection, change));
				}
				finally {
					if (!autoCommit && !connection.isClosed()) {
						connection.setAutoCommit(false);
					}
				}
			}
			catch (SQLException ex) {
				throw translate(ex);
			}
			finally {
				if (lent) {
					TransactionSynchronizationManager.unbindResource(this.dataSource);
				}
				DataSourceUtils.releaseConnection(connection, this.dataSource);
			}
		}

		private Updated<V> replace(Connection connection, UnaryOperator<@Nullable V> change) throws SQLException {
			RowKey key = key();
			Access write = this.memory.beginWrite(this.id);
			Outcome outcome = Outcome.ROLLED_BACK;
			Loaded written = null;
			try {
				this.shard.requireHeld();
				Loaded current = this.memory.get(this.id, this.shard);
				current = (current != null) ? current : decode(this.table.read(connection, key));
				V value = apply(change, value(current));
				Stored next = encode(value);
				// once more, in case that only the fence was missing
				for (int attempt = 0; attempt < 2; attempt++) {
					outcome = Outcome.UNKNOWN;
					if (this.table.replace(connection, key, current.version(), next, this.shard)) {
						outcome = Outcome.COMMITTED;
						written = loaded(next, value);
						return new Updated<>(value);
					}
					outcome = Outcome.ROLLED_BACK;
					this.shard.requireHeld();
					// throws if there is a later owner, and restores a missing fence
					this.fence.requireLatestOwner(connection, this.shard);
					this.shard.requireHeld();
				}
			}
			finally {
				this.memory.endWrite(write, outcome, written);
			}
			logger.error("A value of state '{}' (key_hash {}) was changed in the database by someone else, so this "
					+ "instance may have served an older one. It now reads it again. Change the table by hand "
					+ "only while no instance runs", this.id.state(), key.hash());
			throw new OptimisticLockingFailureException("A value of state '" + this.id.state()
					+ "' was changed in the database by someone else. This update changed nothing; try it again");
		}

		private @Nullable V updateInNewTransaction(UnaryOperator<@Nullable V> change) {
			return this.fence.<@Nullable V>call(this.shard, () -> updateInTransaction(change, false));
		}

		/**
		 * @param joined whether the transaction is the application's
		 */
		@SuppressWarnings("try")
		private Pending begin(boolean joined) {
			Open transaction = this.fence.own(this.shard);
			if (transaction.status().isReadOnly()) {
				throw new IllegalTransactionStateException("State '" + this.id.state()
						+ "' cannot be updated in a read-only transaction. Remove 'readOnly', or update it outside");
			}
			Duration wait = Duration.ofSeconds(Math.min(TIMEOUT.toSeconds(), secondsLeft(transaction)));
			try (KeyLocks.Lock claim = DurableStates.this.claims.lock(this.id.state(), this.id.key(), wait)) {
				Pending pending = new Pending(transaction, joined);
				transaction.writes().add(pending);
				this.memory.unload(this.id);
				return pending;
			}
		}

		/** Throws if the time is over. */
		private static int secondsLeft(Open transaction) {
			return transaction.holder().hasTimeout() ? transaction.holder().getTimeToLiveInSeconds()
					: Integer.MAX_VALUE;
		}

		private @Nullable V updateInTransaction(UnaryOperator<@Nullable V> change, boolean joined) {
			Pending pending = begin(joined);
			try {
				Stored current = pending.lock(secondsLeft(pending.transaction));
				V value;
				Stored next;
				try {
					value = apply(change, value(decode(current)));
					next = encode(value);
				}
				catch (RuntimeException ex) {
					if (joined && current.value() == null) {
						removeEmptyRow(pending, ex);
					}
					throw ex;
				}
				// the change may have used up the time
				secondsLeft(pending.transaction);
				pending.store(next);
				// a snapshot cannot prove that a removal has outlived all savepoints
				pending.written = (value != null || !joined) ? loaded(next, value) : null;
				return value;
			}
			catch (SQLException ex) {
				throw translate(ex);
			}
		}

		/** The application may catch the failure, and commit. */
		private void removeEmptyRow(Pending pending, RuntimeException failure) {
			try {
				pending.store(encode(null));
			}
			catch (SQLException ex) {
				failure.addSuppressed(ex);
			}
		}

		private @Nullable V apply(UnaryOperator<@Nullable V> change, @Nullable V current) {
			Running running = new Running(this.id, Thread.currentThread());
			DurableStates.this.changes.add(running);
			try {
				V value = change.apply(current);
				// the number of shards may have changed while the shard was looked up
				if (!this.shard.equals(DurableStates.this.owners.apply(this.id.key()))) {
					throw new ShardNotHeldException(this.shard.service(), this.shard.id(), this.shard.epoch());
				}
				this.shard.requireHeld();
				return value;
			}
			finally {
				DurableStates.this.changes.remove(running);
			}
		}

		private KeyLocks.Lock lock(KeyLocks locks) {
			return locks.lock(this.id.state(), this.id.key(), TIMEOUT);
		}

		private RowKey key() {
			return RowKey.of(this.shard.service(), this.id.state(), this.id.key());
		}

		@SuppressWarnings("unchecked") // not cast(), because the class may be primitive
		private @Nullable V value(Loaded loaded) {
			return (V) ((loaded.value() instanceof byte[] bytes) ? StateValues.decodeEntry(bytes, this.type)
					: loaded.value());
		}

		private Stored encode(@Nullable V value) {
			return (value != null) ? new Stored(KeyedTable.newVersion(), StateValues.encodeEntry(value, this.type))
					: new Stored(0, null);
		}

		private Loaded decode(Stored stored) {
			byte[] bytes = stored.value();
			try {
				return loaded(stored, (bytes != null && this.reads) ? StateValues.decodeEntry(bytes, this.type) : null);
			}
			catch (IllegalArgumentException ex) {
				throw new DataRetrievalFailureException("A value of state '" + this.id.state() + "' (key_hash "
						+ key().hash() + ") stays in the database, and cannot be read: " + ex.getMessage(), ex);
			}
		}

		private Loaded loaded(Stored stored, @Nullable Object value) {
			byte[] bytes = stored.value();
			if (bytes == null || value == null) {
				return new Loaded(this.shard, null, stored.version(), 0);
			}
			return StateValues.isImmutable(value)
					? new Loaded(this.shard, value, stored.version(), LoadedValues.heapOfObjects(bytes))
					: new Loaded(this.shard, bytes, stored.version(), bytes.length);
		}

		private DataAccessException translate(SQLException ex) {
			String task = "state '" + this.id.state() + "'";
			return Objects.requireNonNullElseGet(new SQLExceptionSubclassTranslator().translate(task, null, ex),
					() -> new UncategorizedSQLException(task, null, ex));
		}

		/** Update that waits for the end of its transaction. */
		private final class Pending implements OpenTransactions.Write {

			private final RowKey key = key();

			private final Access write = Entry.this.memory.beginWrite(Entry.this.id);

			private final Connection connection;

			private final boolean joined;

			private final Open transaction;

			private long lockedVersion;

			private @Nullable Loaded written;

			Pending(Open transaction, boolean joined) {
				this.connection = transaction.connection();
				this.joined = joined;
				this.transaction = transaction;
			}

			Stored lock(int seconds) throws SQLException {
				Stored current = Entry.this.table.lock(this.connection, this.key, seconds);
				this.lockedVersion = current.version();
				Entry.this.memory.locked(this.write);
				return current;
			}

			void store(Stored next) throws SQLException {
				Entry.this.table.write(this.connection, this.key, this.lockedVersion, next);
			}

			/** Only the database knows of all returns to a savepoint. */
			@Override
			public void beforeCommit() {
				try {
					if (this.joined && this.written != null && (!Entry.this.memory.isLatest(this.write)
							|| !Entry.this.table.hasVersion(this.connection, this.key, this.written.version()))) {
						this.written = null;
					}
				}
				catch (SQLException ex) {
					throw translate(ex);
				}
			}

			@Override
			public void ended(Outcome outcome) {
				Entry.this.memory.endWrite(this.write, outcome, this.written);
			}

		}

	}

	private record Updated<V>(@Nullable V value) {
	}

	private record Running(ValueId id, Thread thread) {

	}

}
