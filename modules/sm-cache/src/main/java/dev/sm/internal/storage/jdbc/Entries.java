package dev.sm.internal.storage.jdbc;

import java.nio.ByteBuffer;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import dev.sm.storage.KeyCopy;
import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommandException;
import dev.sm.storage.NodeSize;
import dev.sm.storage.ReservedKeys;
import org.jspecify.annotations.Nullable;

import static dev.sm.internal.jdbc.Statements.placeholders;
import static dev.sm.internal.jdbc.Statements.repeat;

/**
 * The table of a node's keys and values, as one transaction sees it. Rows are always
 * written in the order of their keys, so that transactions rarely deadlock. An expired
 * row stays until {@link ExpiredRowSweeper} deletes it; a row that has not expired is
 * <em>live</em>. TTLs and times are in milliseconds.
 */
final class Entries {

	/**
	 * The maximum length of a key in bytes: the limit of an index in every database, with
	 * room for the prefix of leases.
	 */
	static final int MAX_KEY = 2048;

	/**
	 * The maximum size of a value in bytes, which fits into a packet with the default
	 * settings of servers.
	 */
	static final int MAX_VALUE = 10 << 20;

	/** The number of entries whose size is sampled for an estimate. */
	private static final int SAMPLE_SIZE = 1000;

	/**
	 * The number of values that one statement measures. MySQL reads a value to measure
	 * it, so a statement for all keys of a batch could take long.
	 */
	private static final int MEASURED_AT_ONCE = 32;

	private static final String MEASURE = "select entry_key, octet_length(entry_value) from sm_entry where entry_key in (%s)";

	private static final String READ = """
			select entry_key, entry_value, expires_at, {now} from sm_entry where entry_key in (%s) order by entry_key %s""";

	private static final String INSERT = "insert into sm_entry (entry_key, entry_value, expires_at) values %s";

	private static final String SET_VALUE = "update sm_entry set entry_value = ? where entry_key = ?";

	private static final String SET_VALUE_AND_TTL = "update sm_entry set entry_value = ?, expires_at = {now} + ? where entry_key = ?";

	private static final String SET_TTL = "update sm_entry set expires_at = {now} + ? where entry_key = ?";

	private static final String SET_TTL_IF_LIVE = """
			update sm_entry set expires_at = {now} + ? where entry_key = ? and (expires_at is null or expires_at > {now})""";

	private static final String DELETE = "delete from sm_entry where entry_key in (%s)";

	private static final String DELETE_LIVE = """
			delete from sm_entry where entry_key in (%s) and (expires_at is null or expires_at > {now})""";

	private static final String PAGE_OF_KEYS = """
			select entry_key from sm_entry where entry_key %s ? %s and (expires_at is null or expires_at > {now})
			order by entry_key limit %s""";

	private static final String COUNT_KEYS = """
			select count(*) from sm_entry where entry_key >= ? %s and (expires_at is null or expires_at > {now})""";

	private static final String AVERAGE_SIZE = """
			select avg(taken) from (select octet_length(entry_key) + octet_length(entry_value) as taken from sm_entry
			  where entry_key >= ? %s and (expires_at is null or expires_at > {now}) order by entry_key limit %s) sample""";

	private final JdbcSession session;

	private final String node;

	Entries(JdbcSession session, String node) {
		this.session = session;
		this.node = node;
	}

	/** Reads rows, including expired ones. */
	Map<ByteBuffer, Row> find(Collection<byte[]> keys, boolean lock) throws SQLException {
		Map<ByteBuffer, Row> found = new LinkedHashMap<>();
		for (List<byte[]> chunk : ParameterBatches.padded(sorted(storable(keys)))) {
			this.session.forEachRow(READ.formatted(placeholders(chunk.size()), lock ? "for update" : ""), chunk,
					(row) -> found.put(ByteBuffer.wrap(row.getBytes(1)), mapRow(row)));
		}
		return found;
	}

	@Nullable Row find(byte[] key, boolean lock) throws SQLException {
		return find(List.of(key), lock).get(ByteBuffer.wrap(key));
	}

	/** Returns the leading keys whose values have at most the given size together. */
	List<byte[]> keysThatFit(List<byte[]> keys, long maxBytes) throws SQLException {
		Map<ByteBuffer, Long> sizes = new HashMap<>();
		long bytes = 0;
		for (int i = 0; i < keys.size(); i++) {
			if (i % MEASURED_AT_ONCE == 0) {
				measure(keys.subList(i, Math.min(keys.size(), i + MEASURED_AT_ONCE)), sizes);
			}
			bytes += sizes.getOrDefault(ByteBuffer.wrap(keys.get(i)), 0L);
			if (bytes > maxBytes) {
				return keys.subList(0, i);
			}
		}
		return keys;
	}

	private void measure(List<byte[]> keys, Map<ByteBuffer, Long> sizes) throws SQLException {
		for (List<byte[]> chunk : ParameterBatches.padded(keys)) {
			this.session.forEachRow(MEASURE.formatted(placeholders(chunk.size())), chunk,
					(row) -> sizes.put(ByteBuffer.wrap(row.getBytes(1)), row.getLong(2)));
		}
	}

	/**
	 * Maps a result whose columns 2 to 4 are a value, its expiry and the current time.
	 */
	static Row mapRow(ResultSet row) throws SQLException {
		byte[] value = row.getBytes(2);
		long expiresAtEpochMillis = row.getLong(3);
		Long expiryEpochMillis = row.wasNull() ? null : expiresAtEpochMillis;
		return new Row((value != null) ? value : new byte[0], expiryEpochMillis, row.getLong(4));
	}

	/** Writes values whose TTL starts now. */
	void put(Collection<KeyValue> entries, @Nullable Long ttlMillis) throws SQLException {
		List<Expiring> rows = new ArrayList<>();
		entries.forEach((entry) -> rows.add(new Expiring(entry.key(), entry.value(), ttlMillis)));
		upsert(rows, "(?, ?, {now} + ?)");
	}

	/** Writes values that expire at a given time of the database. */
	void putWithExpiry(Collection<Expiring> rows) throws SQLException {
		upsert(rows, "(?, ?, ?)");
	}

	private void upsert(Collection<Expiring> rows, String valuesOfRow) throws SQLException {
		// The last value of a key wins: PostgreSQL rejects an upsert with a key twice.
		Map<byte[], Expiring> byKey = new TreeMap<>(Arrays::compareUnsigned);
		for (Expiring row : rows) {
			checkSizes(row.key(), row.value());
			byKey.put(row.key(), row);
		}
		for (List<Expiring> chunk : ParameterBatches.exact(List.copyOf(byKey.values()), (row) -> row.value().length)) {
			List<@Nullable Object> parameters = new ArrayList<>();
			chunk.forEach((row) -> Collections.addAll(parameters, row.key(), row.value(), row.ttlOrEpochMillis()));
			String insert = INSERT.formatted(repeat(valuesOfRow, chunk.size(), ", "));
			this.session.update(this.session.dialect().upsert(insert, "entry_key", "entry_value", "expires_at"),
					parameters);
		}
	}

	/**
	 * Writes a value for a key that has no live row. If another client has inserted the
	 * key meanwhile, this fails with a conflict, and {@link JdbcNode} retries the
	 * command.
	 * @param expired the key's expired row, which the caller has locked, or {@code null}
	 * if it found none
	 */
	void create(byte[] key, byte[] value, @Nullable Long ttlMillis, @Nullable Row expired) throws SQLException {
		checkSizes(key, value);
		if (expired != null) {
			this.session.update(SET_VALUE_AND_TTL, value, ttlMillis, key);
			return;
		}
		String sql = this.session.dialect().insertIfAbsent(INSERT.formatted("(?, ?, {now} + ?)"));
		if (this.session.update(sql, key, value, ttlMillis) == 0) {
			throw new SQLTransactionRollbackException("another client wrote the key first", "40001");
		}
	}

	/** Writes a value and keeps its TTL. */
	void replace(byte[] key, byte[] value) throws SQLException {
		this.session.update(SET_VALUE, value, key);
	}

	long deleteLive(Collection<byte[]> keys) throws SQLException {
		return this.session.updateAll(DELETE_LIVE, sorted(storable(keys)));
	}

	long delete(Collection<byte[]> keys) throws SQLException {
		return this.session.updateAll(DELETE, sorted(storable(keys)));
	}

	/** Sets the TTL of a key, and returns whether a row was updated. */
	boolean expire(byte[] key, long ttlMillis, boolean evenIfExpired) throws SQLException {
		return this.session.update(evenIfExpired ? SET_TTL : SET_TTL_IF_LIVE, ttlMillis, key) > 0;
	}

	/** Returns a page of the live keys that have a prefix, in ascending order. */
	List<byte[]> page(byte[] from, boolean inclusive, byte[] prefix, int count) throws SQLException {
		byte[] end = prefixEnd(prefix);
		String sql = PAGE_OF_KEYS.formatted(inclusive ? ">=" : ">", upperBound(end), count);
		return this.session.query(sql, (row) -> row.getBytes(1), bounds(from, end));
	}

	/**
	 * Counts the live keys that have a prefix, and estimates their bytes from a sample.
	 */
	NodeSize size(byte[] prefix) throws SQLException {
		byte[] end = prefixEnd(prefix);
		List<byte[]> bounds = bounds(prefix, end);
		long keys = this.session.query(COUNT_KEYS.formatted(upperBound(end)), (row) -> row.getLong(1), bounds).get(0);
		String sample = AVERAGE_SIZE.formatted(upperBound(end), SAMPLE_SIZE);
		double length = this.session.query(sample, (row) -> row.getDouble(1), bounds).get(0);
		return new NodeSize(keys, Math.round(keys * length));
	}

	private static String upperBound(byte @Nullable [] end) {
		return (end != null) ? "and entry_key < ?" : "";
	}

	/** Returns the SQL parameters for a range of keys, which may have no end. */
	static List<byte[]> bounds(byte[] from, byte @Nullable [] end) {
		return (end != null) ? List.of(from, end) : List.of(from);
	}

	/**
	 * Returns the first key after all those that start with a prefix, or {@code null} if
	 * there is no such key, as for the empty prefix.
	 */
	static byte @Nullable [] prefixEnd(byte[] prefix) {
		int length = prefix.length;
		while (length > 0 && prefix[length - 1] == (byte) 0xFF) {
			length--;
		}
		if (length == 0) {
			return null;
		}
		byte[] end = Arrays.copyOf(prefix, length);
		end[length - 1]++;
		return end;
	}

	static List<byte[]> sorted(Collection<byte[]> keys) {
		return keys.stream().sorted(Arrays::compareUnsigned).toList();
	}

	/**
	 * Leaves out the keys that are too long to have a row. A batch of them could exceed
	 * the server's packet size.
	 */
	static List<byte[]> storable(Collection<byte[]> keys) {
		return keys.stream().filter((key) -> ReservedKeys.subject(key).length <= MAX_KEY).toList();
	}

	private void checkSizes(byte[] key, byte[] value) {
		int length = ReservedKeys.subject(key).length;
		if (length > MAX_KEY) {
			throw new NodeCommandException(
					"node '" + this.node + "': a key must have at most " + MAX_KEY + " bytes (had " + length + ")",
					null);
		}
		checkValue(value);
	}

	void checkValue(byte[] value) {
		if (value.length > MAX_VALUE) {
			throw new NodeCommandException("node '" + this.node + "': a value must have at most " + MAX_VALUE
					+ " bytes (had " + value.length + ")", null);
		}
	}

	/**
	 * Row that was read.
	 *
	 * @param expiresAtEpochMillis when it expires, or {@code null} if it does not
	 * @param nowEpochMillis the database's time of the read
	 */
	record Row(byte[] value, @Nullable Long expiresAtEpochMillis, long nowEpochMillis) {

		boolean live() {
			return this.expiresAtEpochMillis == null || this.expiresAtEpochMillis > this.nowEpochMillis;
		}

		/** Returns the TTL in milliseconds, or {@link KeyCopy#NEVER}. */
		long remainingMillis() {
			return (this.expiresAtEpochMillis != null) ? Math.max(1, this.expiresAtEpochMillis - this.nowEpochMillis)
					: KeyCopy.NEVER;
		}

	}

	/**
	 * Row to write.
	 *
	 * @param ttlOrEpochMillis a TTL or a time of the database, or {@code null} for none
	 */
	record Expiring(byte[] key, byte[] value, @Nullable Long ttlOrEpochMillis) {

	}

}
