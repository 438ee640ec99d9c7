package dev.sm.internal.handler.fence;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.sql.DataSource;

import dev.sm.internal.handler.fence.EpochTable.Row;
import dev.sm.internal.ownership.document.PortableName;
import dev.sm.internal.schema.Schema;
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
 * epoch there before it adds a shard. Shards that are added at once share one connection
 * and one commit. Thread-safe.
 */
final class HomeDatabase {

	private static final Logger logger = LoggerFactory.getLogger(HomeDatabase.class);

	/** How long one locked row may delay the others of its batch, in seconds. */
	private static final int BATCH_TIMEOUT = 1;

	private static final int MIN_SWEEP_ADDS = 100;

	/** A sweep delays one add. */
	private static final int MAX_SWEPT_ROWS = 10_000;

	private final JdbcTemplate jdbc;

	private final TransactionTemplate transactions;

	private final EpochTable epochs;

	private final int timeout;

	private final Queue<Row> waiting = new ConcurrentLinkedQueue<>();

	private final Set<Row> raised = ConcurrentHashMap.newKeySet();

	private final Map<String, AtomicInteger> addsUntilSweep = new ConcurrentHashMap<>();

	/** Fair, or the thread that has just committed would commit its next row alone. */
	private final Lock batch = new ReentrantLock(true);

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

	/** Returns once no former owner can commit in this database. */
	void raise(Row row) {
		this.waiting.add(row);
		this.batch.lock();
		try {
			if (this.waiting.contains(row)) {
				raiseWaiting();
			}
		}
		finally {
			this.batch.unlock();
		}
		if (!this.raised.contains(row)) {
			write((connection) -> this.epochs.raise(connection, List.of(row), this.timeout));
			this.raised.add(row);
		}
	}

	private void raiseWaiting() {
		List<Row> rows = new ArrayList<>();
		for (Row row = this.waiting.poll(); row != null; row = this.waiting.poll()) {
			rows.add(row);
		}
		try {
			write((connection) -> this.epochs.raise(connection, rows, BATCH_TIMEOUT));
			this.raised.addAll(rows);
		}
		catch (RuntimeException ex) {
			logger.debug("Could not raise {} epochs together, so each is raised alone", rows.size(), ex);
		}
	}

	boolean isRaised(Row row) {
		return this.raised.contains(row);
	}

	void forget(Row row) {
		this.raised.remove(row);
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
				write((connection) -> this.epochs.delete(connection,
						this.epochs.list(connection, PortableName.of(service))
							.stream()
							.filter((row) -> !ids.contains(row.shard()) && !isRaised(row))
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
