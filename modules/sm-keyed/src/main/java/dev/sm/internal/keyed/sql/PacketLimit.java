package dev.sm.internal.keyed.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Supplier;

import dev.sm.internal.jdbc.Batches;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.Statements;

/**
 * How large a statement may be. MySQL and MariaDB close the connection if it exceeds
 * {@code max_allowed_packet}, which fails all that share the statement or its
 * transaction.
 *
 * @param hexadecimal whether the driver may send each byte as two digits, as MySQL's
 * does. MariaDB's doubles only the bytes that it escapes
 */
public record PacketLimit(long maxBytes, boolean hexadecimal) {

	public static final PacketLimit NONE = new PacketLimit(Integer.MAX_VALUE, false);

	/** Covers the SQL, the names and the numbers of a statement with one row. */
	private static final int OVERHEAD_BYTES = 3000;

	public static PacketLimit of(Connection connection) throws SQLException {
		if (Dialect.of(connection) != Dialect.MYSQL) {
			return NONE;
		}
		long maxBytes = Statements
			.query(connection, 0, "select @@max_allowed_packet", List.of(), (row, number) -> row.getLong(1))
			.get(0);
		return new PacketLimit(maxBytes, !connection.getMetaData().getDriverName().startsWith("MariaDB"));
	}

	public boolean isLimited() {
		return this.maxBytes < NONE.maxBytes;
	}

	/**
	 * Returns how many bytes several rows may have together. Escaping may double them,
	 * and the SQL of each row needs space too.
	 */
	public long batchBytes() {
		return Math.min(Batches.MAX_BYTES, (this.maxBytes - OVERHEAD_BYTES) * 45 / 100);
	}

	/**
	 * Rejects a row that does not fit into a statement of its own.
	 * @param subject begins the message, such as "A value of state 'carts'"
	 * @param columns the content of the row that has no fixed size
	 */
	public void requireFits(Supplier<String> subject, byte[]... columns) {
		long bytes = 0;
		for (byte[] column : columns) {
			bytes += column.length;
		}
		if (OVERHEAD_BYTES + 2 * bytes <= this.maxBytes) {
			return;
		}
		long needed = OVERHEAD_BYTES + bytes + (this.hexadecimal ? bytes : countEscaped(columns));
		if (needed > this.maxBytes) {
			throw new IllegalArgumentException(subject.get() + " has " + bytes + " bytes and needs a statement of "
					+ needed + ", but the database's limit is " + this.maxBytes
					+ ". Make it smaller, or raise 'max_allowed_packet' and restart the application");
		}
	}

	private static long countEscaped(byte[][] columns) {
		long count = 0;
		for (byte[] column : columns) {
			for (byte each : column) {
				count += (each == '"' || each == '\'' || each == '\\' || each == 0) ? 1 : 0;
			}
		}
		return count;
	}

}
