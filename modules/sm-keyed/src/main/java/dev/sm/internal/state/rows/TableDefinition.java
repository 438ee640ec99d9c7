package dev.sm.internal.state.rows;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.jdbc.SqlErrors;
import dev.sm.internal.start.StartFailureException;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.support.JdbcUtils;

/** What the database says about a table of the application: its name and its columns. */
final class TableDefinition {

	private final Map<String, Column> columns = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

	private final RowsDeclaration declaration;

	private final String quote;

	private final String quotedName;

	private final Column key;

	/**
	 * Reads the definition of a declared table.
	 * @param hasEntity whether a JPA entity has the table
	 * @throws StartFailureException if the table or its key column cannot be used
	 */
	TableDefinition(RowsDeclaration declaration, boolean hasEntity, Connection connection) throws SQLException {
		DatabaseMetaData database = connection.getMetaData();
		List<String> parts = List.of(asStored(declaration.table(), database).split("\\.", -1));
		this.declaration = declaration;
		this.quote = database.getIdentifierQuoteString();
		this.quotedName = parts.stream().map(this::quote).collect(Collectors.joining("."));
		readColumns(connection, hasEntity);
		this.key = column(declaration.keyColumn());
		if (!this.key.canBeKey()) {
			throw declaration.mistake("its column '" + this.key.name() + "' has the type " + this.key.typeName(),
					"Use a key column with whole numbers, texts or UUIDs.");
		}
		if (!hasUniqueKey(connection, (parts.size() > 1) ? parts.get(0) : null, parts.get(parts.size() - 1))) {
			throw declaration.mistake("its column '" + this.key.name() + "' is not unique",
					"Use the table's primary key, or add a unique index on that column alone.");
		}
	}

	/** Returns a name as the database stores it if it is written without quotes. */
	private static String asStored(String name, DatabaseMetaData database) throws SQLException {
		if (database.storesUpperCaseIdentifiers()) {
			return name.toUpperCase(Locale.ROOT);
		}
		return database.storesLowerCaseIdentifiers() ? name.toLowerCase(Locale.ROOT) : name;
	}

	private void readColumns(Connection connection, boolean hasEntity) throws SQLException {
		try (Statement statement = connection.createStatement();
				ResultSet nothing = statement.executeQuery("select * from " + this.quotedName + " where 1 = 0")) {
			ResultSetMetaData found = nothing.getMetaData();
			for (int i = 1; i <= found.getColumnCount(); i++) {
				this.columns.put(found.getColumnName(i), new Column(found.getColumnName(i), found.getColumnType(i),
						found.getColumnTypeName(i), found.getPrecision(i), found.getScale(i), hasEntity));
			}
		}
		catch (SQLException ex) {
			if (!SqlErrors.isMissingOrForbidden(ex)) {
				throw ex;
			}
			throw this.declaration.mistake("it does not exist, or may not be read (" + ex.getMessage() + ")",
					"Correct its name, or create it with a migration.");
		}
	}

	private boolean hasUniqueKey(Connection connection, @Nullable String schema, String table) throws SQLException {
		// What the other databases call a schema is a catalog for the drivers of MySQL.
		String catalog = (Dialect.of(connection) == Dialect.MYSQL && schema != null) ? schema : connection.getCatalog();
		Map<String, List<String>> indexes = new HashMap<>();
		try (ResultSet rows = connection.getMetaData().getIndexInfo(catalog, schema, table, true, true)) {
			while (rows.next()) {
				if (rows.getString("FILTER_CONDITION") == null) {
					indexes
						.computeIfAbsent(rows.getString("TABLE_SCHEM") + "." + rows.getString("INDEX_NAME"),
								(index) -> new ArrayList<>())
						.add(rows.getString("COLUMN_NAME"));
				}
			}
		}
		return indexes.containsValue(List.of(this.key.name()));
	}

	/**
	 * Returns the column that has a name as it is, or in snake case.
	 * @throws StartFailureException if there is none
	 */
	Column column(String name) {
		String snakeCase = JdbcUtils.convertPropertyNameToUnderscoreName(name);
		Column column = this.columns.getOrDefault(name, this.columns.get(snakeCase));
		if (column == null) {
			throw this.declaration.mistake("it has no column '" + snakeCase + "', only " + this.columns.keySet(),
					"Correct the name, or add the column with a migration.");
		}
		return column;
	}

	Column key() {
		return this.key;
	}

	String quotedName() {
		return this.quotedName;
	}

	/** Quotes a name, which may be a reserved word such as {@code limit}. */
	String quote(String name) {
		return this.quote + name + this.quote;
	}

}
