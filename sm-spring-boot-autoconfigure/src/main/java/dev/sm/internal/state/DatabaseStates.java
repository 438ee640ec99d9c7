package dev.sm.internal.state;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.sql.DatabaseMetaData;
import java.util.List;

import javax.sql.DataSource;

import dev.sm.internal.ownership.document.PortableName;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.jdbc.support.MetaDataAccessException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * State store in the table {@code sm_shard_state} of the application's database, which
 * splits states into pieces of 512 KB.
 */
public final class DatabaseStates implements StateStore {

	private static final String SHARD = " where service = ? and shard = ?";

	private final JdbcTemplate jdbc;

	private final TransactionTemplate transactions;

	/**
	 * Creates a store, and the table if it is absent.
	 * @param dataSource the database: PostgreSQL, MySQL, MariaDB, H2 or HSQLDB
	 */
	public DatabaseStates(DataSource dataSource) {
		this.jdbc = new JdbcTemplate(dataSource);
		this.transactions = new TransactionTemplate(new JdbcTransactionManager(dataSource));
		// Otherwise MySQL locks the gaps between rows, and writes of different shards
		// deadlock.
		this.transactions.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
		if (!tableExists()) {
			try {
				this.jdbc.execute(table(dataSource));
			}
			catch (DataAccessException ex) {
				// another instance may have been faster
				if (!tableExists()) {
					throw ex;
				}
			}
		}
	}

	private boolean tableExists() {
		try {
			this.jdbc.queryForList("select epoch from sm_shard_state where 1 = 0");
			return true;
		}
		catch (BadSqlGrammarException ex) {
			return false;
		}
	}

	private static String table(DataSource dataSource) {
		String table = "create table sm_shard_state (service varchar(200) not null, shard varchar(200) not null, "
				+ "epoch bigint not null, piece int not null, data %s, primary key (service, shard, epoch, piece))";
		try {
			String product = JdbcUtils.extractDatabaseMetaData(dataSource, DatabaseMetaData::getDatabaseProductName);
			return switch (product) {
				case "PostgreSQL" -> table.formatted("bytea");
				case "MySQL", "MariaDB" ->
					table.formatted("mediumblob") + " default character set utf8mb4 collate utf8mb4_bin";
				default -> table.formatted("varbinary(" + StatePieces.SIZE + ")");
			};
		}
		catch (MetaDataAccessException ex) {
			throw new IllegalStateException("the database for the state of shards is not reachable", ex);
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
	}

	private void write(Shard shard, InputStream state) {
		this.jdbc.update("delete from sm_shard_state" + SHARD + " and epoch <= ?", PortableName.of(shard.service()),
				PortableName.of(shard.id()), shard.epoch());
		try {
			int count = 0;
			byte[] piece = state.readNBytes(StatePieces.SIZE);
			do {
				this.jdbc.update(
						"insert into sm_shard_state (service, shard, epoch, piece, data) values (?, ?, ?, ?, ?)",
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
			return (epoch != null) ? StatePieces.open((piece) -> piece(shard, epoch, piece)) : null;
		}
		catch (DataAccessException ex) {
			throw new IOException("the database cannot be read: " + ex.getMessage(), ex);
		}
	}

	private @Nullable Long last(Shard shard) {
		return this.jdbc.queryForObject("select max(epoch) from sm_shard_state" + SHARD, Long.class,
				PortableName.of(shard.service()), PortableName.of(shard.id()));
	}

	private byte @Nullable [] piece(Shard shard, long epoch, int piece) {
		List<byte[]> found = this.jdbc.queryForList(
				"select data from sm_shard_state" + SHARD + " and epoch = ? and piece = ?", byte[].class,
				PortableName.of(shard.service()), PortableName.of(shard.id()), epoch, piece);
		return found.isEmpty() ? null : found.get(0);
	}

}
