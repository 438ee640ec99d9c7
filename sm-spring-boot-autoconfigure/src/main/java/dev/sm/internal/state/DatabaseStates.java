package dev.sm.internal.state;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

import javax.sql.DataSource;

import dev.sm.internal.ownership.document.PortableName;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * State store in the table {@code sm_shard_state} of the application's database, which
 * splits states into pieces of 512 KB.
 */
public final class DatabaseStates implements StateStore {

	private static final Logger logger = LoggerFactory.getLogger(ShardStates.class);

	private static final String SHARD = " where service = ? and shard = ?";

	private static final String PIECE = SHARD + " and epoch = ? and piece = ?";

	private static final int TIMEOUT_SECONDS = 30;

	private final JdbcTemplate jdbc;

	private final TransactionTemplate transactions;

	private final String table;

	/**
	 * Creates a store.
	 * @param dataSource the database: PostgreSQL, MySQL, MariaDB or H2
	 * @throws IllegalStateException if the database or the table is not available
	 */
	public DatabaseStates(DataSource dataSource, Schema schema) {
		this.jdbc = new JdbcTemplate(dataSource);
		this.transactions = new TransactionTemplate(new JdbcTransactionManager(dataSource));
		this.table = schema.named("sm_shard_state");
		try (Connection connection = dataSource.getConnection()) {
			schema.prepare(connection, Schema.Script.STATE);
			// H2 would keep it for the application's statements, and has a lock timeout
			if (!"H2".equals(connection.getMetaData().getDatabaseProductName())) {
				this.jdbc.setQueryTimeout(TIMEOUT_SECONDS);
			}
		}
		catch (SQLException ex) {
			throw new IllegalStateException("the database for the state of shards failed: " + ex.getMessage(), ex);
		}
	}

	@Override
	public void put(Shard shard, InputStream state) throws IOException {
		try {
			Long last = last(shard);
			if (last != null && last > shard.epoch()) {
				throw StateStore.late(shard, last);
			}
			this.transactions.executeWithoutResult((status) -> write(shard, state));
		}
		catch (DataAccessException | TransactionException ex) {
			throw new IOException("the database rejected it: " + ex.getMessage(), ex);
		}
		catch (UncheckedIOException ex) {
			throw ex.getCause();
		}
		deleteEarlier(shard);
	}

	/** Leaves the rows that a paused owner has locked to a later save. */
	private void deleteEarlier(Shard shard) {
		String lock = "select piece from " + this.table + PIECE + " for update skip locked";
		try {
			this.transactions.executeWithoutResult((status) -> keys(shard, "epoch < ?").stream()
				.filter((key) -> !this.jdbc.queryForList(lock, key).isEmpty())
				.forEach(this::delete));
		}
		catch (DataAccessException | TransactionException ex) {
			logger.warn("Could not delete the earlier states of shard '{}'. Its next save tries again: {}", shard.id(),
					ex.toString());
		}
	}

	private List<Object[]> keys(Shard shard, String epochs) {
		String service = PortableName.of(shard.service());
		String id = PortableName.of(shard.id());
		return this.jdbc.query("select epoch, piece from " + this.table + SHARD + " and " + epochs,
				(row, number) -> new Object[] { service, id, row.getLong(1), row.getInt(2) }, service, id,
				shard.epoch());
	}

	private void delete(Object[] key) {
		// Row by row: MySQL locks the gaps of a range, and writes of different shards
		// deadlock. Read committed would not work with binlog_format=STATEMENT.
		this.jdbc.update("delete from " + this.table + PIECE, key);
	}

	/** Touches only the rows of its own epoch, so that it waits for no other owner. */
	private void write(Shard shard, InputStream state) {
		keys(shard, "epoch = ?").forEach(this::delete);
		try {
			int count = 0;
			byte[] piece = state.readNBytes(StatePieces.SIZE);
			do {
				this.jdbc.update(
						"insert into " + this.table + " (service, shard, epoch, piece, data) values (?, ?, ?, ?, ?)",
						PortableName.of(shard.service()), PortableName.of(shard.id()), shard.epoch(), count++, piece);
				piece = state.readNBytes(StatePieces.SIZE);
			}
			while (piece.length > 0);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	@Override
	public @Nullable InputStream get(Shard shard) throws IOException {
		try {
			Long epoch = last(shard);
			InputStream state = (epoch != null) ? StatePieces.open((piece) -> piece(shard, epoch, piece)) : null;
			// a later owner may have replaced it between the two statements
			return (state != null || epoch == null || epoch.equals(last(shard))) ? state : get(shard);
		}
		catch (DataAccessException ex) {
			throw new IOException("the database cannot be read: " + ex.getMessage(), ex);
		}
	}

	private @Nullable Long last(Shard shard) {
		return this.jdbc.queryForObject("select max(epoch) from " + this.table + SHARD, Long.class,
				PortableName.of(shard.service()), PortableName.of(shard.id()));
	}

	private byte @Nullable [] piece(Shard shard, long epoch, int piece) {
		List<byte[]> found = this.jdbc.queryForList("select data from " + this.table + PIECE, byte[].class,
				PortableName.of(shard.service()), PortableName.of(shard.id()), epoch, piece);
		return found.isEmpty() ? null : found.get(0);
	}

}
