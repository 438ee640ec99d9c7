package dev.sm.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import javax.sql.DataSource;

import dev.sm.internal.fence.EpochTable.Row;
import dev.sm.internal.ownership.ManagedShard;
import dev.sm.internal.ownership.RetiredShards;
import dev.sm.internal.ownership.document.PortableName;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Database that a data source leads to if no tenant is selected. An owner raises its
 * epoch there before it adds a shard. The first add does so for all shards that wait for
 * theirs, so that these need no connection and block no thread. Thread-safe.
 */
final class HomeDatabase {

	private static final Logger logger = LoggerFactory.getLogger(HomeDatabase.class);

	/** How long one locked row may delay the others of its batch, in seconds. */
	private static final int BATCH_TIMEOUT = 1;

	private static final int MAX_BATCH_ROWS = 1000;

	private static final int MIN_SWEEP_ADDS = 100;

	/** A sweep delays one add. */
	private static final int MAX_SWEPT_ROWS = 10_000;

	private final JdbcTemplate jdbc;

	private final TransactionTemplate transactions;

	private final EpochTable epochs;

	private final int timeout;

	/** Whether the epoch of a shard is raised; false if its batch has failed. */
	private final Map<Shard, Boolean> raised = new ConcurrentHashMap<>();

	private final Map<String, AtomicInteger> addsUntilSweep = new ConcurrentHashMap<>();

	private final Map<String, RetiredShards> fenced = new ConcurrentHashMap<>();

	private final Lock batch = new ReentrantLock();

	private HomeDatabase(DataSource dataSource, EpochTable epochs, int timeout) {
		this.jdbc = new JdbcTemplate(dataSource);
		this.transactions = new TransactionTemplate(new JdbcTransactionManager(dataSource));
		this.epochs = epochs;
		this.timeout = timeout;
	}

	/**
	 * Finds the database and prepares its table.
	 * @return {@code null} if the data source routes and has no default
	 */
	static @Nullable HomeDatabase of(DataSource dataSource, Schema schema, EpochTable epochs, int timeout) {
		try (Connection connection = connect(dataSource)) {
			if (connection == null) {
				return null;
			}
			if (connection.isReadOnly()) {
				throw new IllegalStateException(
						"fenced transactions and durable states write, but the DataSource is read-only; "
								+ "remove a setting such as 'spring.datasource.hikari.read-only'");
			}
			schema.prepare(connection, Schema.Script.FENCE);
			return new HomeDatabase(dataSource, epochs, timeout);
		}
		catch (SQLException ex) {
			throw new IllegalStateException("the database for fenced transactions failed: " + ex.getMessage(), ex);
		}
	}

	private static @Nullable Connection connect(DataSource dataSource) throws SQLException {
		try {
			try (Connection connection = dataSource.getConnection()) {
				// a lazy connection chooses its target only now
				connection.getMetaData();
			}
			return dataSource.getConnection();
		}
		catch (RuntimeException ex) {
			if (ex.getCause() instanceof SQLException refusal) {
				throw refusal;
			}
			logger.info("The DataSource has no default database ({}), so the first fenced transaction in each "
					+ "database raises the epoch there", ex.toString());
			return null;
		}
	}

	/**
	 * Returns once no former owner can commit in this database.
	 * @param held the shards that this participant has received, added or not
	 */
	void raise(Shard shard, Supplier<? extends Collection<Shard>> held) {
		fence(ManagedShard.of(shard).fencedService(), ManagedShard.of(shard).retired());
		if (!this.raised.containsKey(shard)) {
			this.batch.lock();
			try {
				if (!this.raised.containsKey(shard)) {
					raiseTogether(shard, held.get());
				}
			}
			finally {
				this.batch.unlock();
			}
		}
		if (!isRaised(shard)) {
			write((connection) -> this.epochs.raise(connection, List.of(Row.of(shard)), this.timeout));
			this.raised.put(shard, true);
		}
	}

	/** After the number of shards has changed, any former shard may have had a key. */
	private void fence(String service, RetiredShards retired) {
		if (isFenced(service, retired)) {
			return;
		}
		Set<String> ids = IntStream.range(0, retired.count())
			.mapToObj((id) -> PortableName.of(Integer.toString(id)))
			.collect(Collectors.toSet());
		List<Row> rows = new ArrayList<>();
		write((connection) -> this.epochs.list(connection, PortableName.of(service))
			.stream()
			.filter((row) -> ids.contains(row.shard()) && row.epoch() <= retired.lastEpoch())
			.forEach((row) -> rows.add(new Row(row.service(), row.shard(), retired.lastEpoch() + 1))));
		for (int from = 0; from < rows.size(); from += MAX_BATCH_ROWS) {
			List<Row> part = rows.subList(from, Math.min(from + MAX_BATCH_ROWS, rows.size()));
			write((connection) -> this.epochs.raise(connection, part, this.timeout));
		}
		this.fenced.put(service, retired);
	}

	private void raiseTogether(Shard first, Collection<Shard> held) {
		this.raised.keySet().removeIf((shard) -> !ManagedShard.of(shard).isValid());
		// an upsert must not name a row twice
		List<Shard> shards = Stream
			.concat(Stream.of(first),
					held.stream().filter((shard) -> !this.raised.containsKey(shard) && !shard.id().equals(first.id())))
			.limit(MAX_BATCH_ROWS)
			.toList();
		try {
			write((connection) -> this.epochs.raise(connection, shards.stream().map(Row::of).toList(), BATCH_TIMEOUT));
			shards.forEach((shard) -> this.raised.put(shard, true));
		}
		catch (RuntimeException ex) {
			logger.debug("Could not raise {} epochs together, so each is raised alone", shards.size(), ex);
			shards.forEach((shard) -> this.raised.put(shard, false));
		}
	}

	void compareEpochs(String service) {
		List<Shard> held = this.raised.keySet()
			.stream()
			.filter((shard) -> ManagedShard.of(shard).isValid()
					&& ManagedShard.of(shard).fencedService().equals(service))
			.toList();
		if (held.isEmpty()) {
			return;
		}
		Map<String, Long> stored = new HashMap<>();
		try {
			write((connection) -> this.epochs.list(connection, PortableName.of(service))
				.forEach((row) -> stored.put(row.shard(), row.epoch())));
		}
		catch (RuntimeException ex) {
			logger.debug("Could not read the epochs of service '{}'", service, ex);
		}
		for (Shard shard : held) {
			if (stored.getOrDefault(PortableName.of(shard.id()), 0L) > shard.epoch()) {
				ManagedShard.of(shard).fencedOff();
			}
		}
	}

	boolean isRaised(Shard shard) {
		return this.raised.getOrDefault(shard, false)
				&& isFenced(ManagedShard.of(shard).fencedService(), ManagedShard.of(shard).retired());
	}

	private boolean isFenced(String service, RetiredShards retired) {
		return retired.count() == 0 || retired.equals(this.fenced.get(service));
	}

	/**
	 * Deletes the rows of shards that no longer exist, now and then. Only adds make rows,
	 * so their number decides when. A former owner without a row still cannot commit,
	 * because it does not hold the shard.
	 * @param existing the ids of all shards of the service, if this instance knows them
	 */
	void sweep(String service, Function<String, Optional<Stream<String>>> existing) {
		AtomicInteger adds = this.addsUntilSweep.computeIfAbsent(service, (name) -> new AtomicInteger());
		if (adds.getAndDecrement() != 0) {
			return;
		}
		int next = 0;
		try {
			Set<String> ids = existing.apply(service)
				.map((all) -> all.map(PortableName::of).collect(Collectors.toSet()))
				.orElse(Set.of());
			if (!ids.isEmpty()) {
				next = Math.max(MIN_SWEEP_ADDS, ids.size());
				// the ids may be older than the shards that this participant has received
				Set<Row> own = this.raised.keySet()
					.stream()
					.filter((shard) -> ManagedShard.of(shard).isValid())
					.map(Row::of)
					.collect(Collectors.toSet());
				write((connection) -> this.epochs.delete(connection,
						this.epochs.list(connection, PortableName.of(service))
							.stream()
							.filter((row) -> !ids.contains(row.shard()) && !own.contains(row))
							.limit(MAX_SWEPT_ROWS)
							.toList(),
						BATCH_TIMEOUT));
			}
		}
		catch (DataAccessException | TransactionException ex) {
			logger.debug("Could not delete the epochs of removed shards of service '{}'", service, ex);
		}
		finally {
			adds.set(next);
		}
	}

	private void write(Statements statements) {
		this.transactions
			.executeWithoutResult((status) -> this.jdbc.execute((ConnectionCallback<Boolean>) (connection) -> {
				statements.execute(connection);
				return true;
			}));
	}

	@FunctionalInterface
	private interface Statements {

		void execute(Connection connection) throws SQLException;

	}

}
