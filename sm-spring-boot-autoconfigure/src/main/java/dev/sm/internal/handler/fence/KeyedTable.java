package dev.sm.internal.handler.fence;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;

import dev.sm.internal.ownership.document.PortableName;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.Shard;
import org.jspecify.annotations.Nullable;

/**
 * Table with the values of durable states, in the transaction of the given connection. A
 * row names no shard, so it does not depend on their number. Its version is random, so
 * none returns after a removal or a rollback.
 */
final class KeyedTable {

	private static final String ROW = " where service = ? and state = ? and key_hash = ?";

	private final String select;

	private final String selectVersion;

	private final String lock;

	private final String update;

	private final String delete;

	private final String fencedInsert;

	private final String fencedUpdate;

	private final String fencedDelete;

	private final boolean h2;

	private final int timeout;

	private final int fencedTimeout;

	/**
	 * @param product the name of the database product
	 * @param timeout the longest wait for a lock, in seconds
	 */
	KeyedTable(Schema schema, String product, int timeout) {
		String table = schema.named("sm_keyed_state");
		String into = " into " + table + " (service, state, key_hash, entry_key, version";
		String values = ") values (?, ?, ?, ?, ?)";
		this.lock = switch (product) {
			case "PostgreSQL" -> "insert" + into + values
					+ " on conflict (service, state, key_hash) do update set version = excluded.version";
			case "MySQL", "MariaDB" -> "insert" + into + values + " on duplicate key update version = values(version)";
			case "H2" -> "merge" + into + values;
			default -> throw new IllegalStateException(
					"A durable state needs PostgreSQL, MySQL, MariaDB or H2, and the" + " application's database is "
							+ product + ". Use inMemory, or FencedTransactions with a table of" + " your own");
		};
		this.select = "select version, entry_value from " + table + ROW;
		this.selectVersion = "select version from " + table + ROW;
		this.update = "update " + table + " set entry_value = ?, version = ?" + ROW + " and version = ?";
		this.delete = "delete from " + table + ROW + " and version = ?";
		// PostgreSQL's driver wakes a thread for each timeout, so the server keeps this
		// one
		boolean postgreSql = product.equals("PostgreSQL");
		String fence = " from " + schema.named("sm_shard_epoch") + " where service = ? and shard = ? and epoch = ?"
				+ (postgreSql ? " and set_config('lock_timeout', '" + timeout + "s', true) is not null for share"
						: " lock in share mode");
		String owned = " and exists (select 1" + fence + ")";
		this.fencedInsert = "insert" + into + ", entry_value) select ?, ?, ?, ?, ?, ?" + fence;
		this.fencedUpdate = this.update + owned;
		this.fencedDelete = this.delete + owned;
		this.h2 = product.equals("H2");
		// H2 limits waits by itself, and would keep a timeout for the connection
		this.timeout = this.h2 ? 0 : timeout;
		this.fencedTimeout = postgreSql ? 0 : timeout;
	}

	static long newVersion() {
		return ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
	}

	Stored read(Connection connection, RowKey key) throws SQLException {
		try (PreparedStatement statement = connection.prepareStatement(this.select)) {
			bind(statement, key.service(), key.state(), key.hash());
			try (ResultSet result = statement.executeQuery()) {
				return result.next() ? new Stored(result.getLong(1), result.getBytes(2)) : new Stored(0, null);
			}
		}
	}

	boolean hasVersion(Connection connection, RowKey key, long version) throws SQLException {
		try (PreparedStatement statement = connection.prepareStatement(this.selectVersion)) {
			bind(statement, key.service(), key.state(), key.hash());
			try (ResultSet result = statement.executeQuery()) {
				return result.next() && result.getLong(1) == version;
			}
		}
	}

	/**
	 * Locks the row of a key until the transaction ends, and reads it. It writes the row
	 * to do so: a missing one cannot be locked, and no snapshot hides an own write.
	 * @param secondsLeft the time until the transaction times out
	 */
	Stored lock(Connection connection, RowKey key, int secondsLeft) throws SQLException {
		execute(connection, Math.min(this.timeout, secondsLeft), this.lock, key.service(), key.state(), key.hash(),
				key.bytes(), newVersion());
		return read(connection, key);
	}

	/**
	 * Writes or deletes a row that is locked. After a deadlock, MySQL goes on in a new
	 * transaction, which does not have the lock.
	 * @param version the version that {@link #lock} gave the row
	 */
	void write(Connection connection, RowKey key, long version, Stored next) throws SQLException {
		byte[] value = next.value();
		boolean written = (value != null) ? execute(connection, 0, this.update, value, next.version(), key.service(),
				key.state(), key.hash(), version)
				: execute(connection, 0, this.delete, key.service(), key.state(), key.hash(), version);
		if (!written) {
			throw new SQLTransactionRollbackException("the transaction was rolled back while the change ran", "40001");
		}
	}

	/** Whether {@link #replace} works. H2 has no shared locks. */
	boolean canReplace() {
		return !this.h2;
	}

	/**
	 * Writes or deletes a row and checks the fence, all in one statement.
	 * @param version the version that the row must have; 0 if it must be missing
	 * @return false if nothing changed, because the row or the epoch is another
	 */
	boolean replace(Connection connection, RowKey key, long version, Stored next, Shard shard) throws SQLException {
		EpochTable.Row fence = EpochTable.Row.of(shard);
		byte[] value = next.value();
		if (value == null) {
			return version == 0 || execute(connection, this.fencedTimeout, this.fencedDelete, key.service(),
					key.state(), key.hash(), version, fence.service(), fence.shard(), fence.epoch());
		}
		if (version != 0) {
			return execute(connection, this.fencedTimeout, this.fencedUpdate, value, next.version(), key.service(),
					key.state(), key.hash(), version, fence.service(), fence.shard(), fence.epoch());
		}
		try {
			return execute(connection, this.fencedTimeout, this.fencedInsert, key.service(), key.state(), key.hash(),
					key.bytes(), next.version(), value, fence.service(), fence.shard(), fence.epoch());
		}
		catch (SQLException ex) {
			// a duplicate key
			if (String.valueOf(ex.getSQLState()).startsWith("23")) {
				return false;
			}
			throw ex;
		}
	}

	private static boolean execute(Connection connection, int timeout, String sql, Object... arguments)
			throws SQLException {
		try (PreparedStatement statement = connection.prepareStatement(sql)) {
			if (timeout > 0) {
				statement.setQueryTimeout(timeout);
			}
			bind(statement, arguments);
			return statement.executeUpdate() > 0;
		}
	}

	private static void bind(PreparedStatement statement, Object... arguments) throws SQLException {
		for (int i = 0; i < arguments.length; i++) {
			statement.setObject(i + 1, arguments[i]);
		}
	}

	/** Content of a row. A missing one has the version 0 and no value. */
	record Stored(long version, byte @Nullable [] value) {

	}

	/** Name of a row. */
	record RowKey(String service, String state, String hash, String key) {

		/**
		 * Hashes the characters, because UTF-8 has no place for half a surrogate pair.
		 * The state is a part, because a database may ignore the case of its column.
		 */
		static RowKey of(String service, String state, String key) {
			ByteBuffer characters = ByteBuffer.allocate(2 * (state.length() + 1 + key.length()));
			characters.asCharBuffer().put(state).put('/').put(key);
			try {
				byte[] hash = MessageDigest.getInstance("SHA-256").digest(characters.array());
				return new RowKey(PortableName.of(service), state, HexFormat.of().formatHex(hash), key);
			}
			catch (NoSuchAlgorithmException ex) {
				throw new IllegalStateException(ex);
			}
		}

		private byte[] bytes() {
			return this.key.getBytes(StandardCharsets.UTF_8);
		}

	}

}
