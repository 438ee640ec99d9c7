package dev.sm.internal.message.table;

import java.sql.ResultSet;
import java.sql.SQLException;

import dev.sm.internal.keyed.sql.RowHash;

/** Identifies a row within its inbox. See {@link StoredMessage} for the components. */
public record RowId(String hash, long seq, String id) {

	/** Maps the first three columns of a query. */
	public static RowId of(ResultSet row, int number) throws SQLException {
		return new RowId(row.getString(1), row.getLong(2), row.getString(3));
	}

	/**
	 * Returns 64 bits that stand for the id, so that a million fit into 8 MB. The
	 * <em>version</em> of a set of rows is the sum of their fingerprints in an
	 * {@code int}. It tells whether an operator has seen the same set.
	 */
	public long fingerprint() {
		return Long.parseUnsignedLong(RowHash.of(this.id), 0, 16, 16);
	}

}
