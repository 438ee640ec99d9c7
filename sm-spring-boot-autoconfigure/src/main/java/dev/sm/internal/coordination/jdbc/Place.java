package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

import org.jspecify.annotations.Nullable;

/** Where a connection looks for tables. Another place is another store. */
record Place(String url, @Nullable String catalog, @Nullable String schema) {

	static Place of(Connection connection) throws SQLException {
		return new Place(String.valueOf(connection.getMetaData().getURL()), connection.getCatalog(),
				connection.getSchema());
	}

	/** Leaves out the URL, which may have a password. */
	@Override
	public String toString() {
		return (this.schema != null) ? this.catalog + "." + this.schema : String.valueOf(this.catalog);
	}

}
