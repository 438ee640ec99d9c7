package dev.sm.internal.keyed.sql;

import java.lang.reflect.Array;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

/** Presents rows to PostgreSQL as a table, with one array parameter for each column. */
public final class Unnest {

	private static final Map<Class<?>, String> TYPES = Map.of(String.class, "text", Long.class, "bigint", Integer.class,
			"int", Boolean.class, "boolean", byte[].class, "bytea");

	private Unnest() {
	}

	/**
	 * Returns the SQL of the table, which is the same for any number of rows, and adds
	 * its parameters to the list. Each array is wrapped in a subquery, which hides its
	 * length from the query planner. PostgreSQL would otherwise plan the statement again
	 * for each execution.
	 * @param rows at least one row, without nulls
	 */
	public static String of(List<List<Object>> rows, List<Object> parameters) {
		StringJoiner sql = new StringJoiner(", ", "unnest(", ")");
		for (int column = 0; column < rows.getFirst().size(); column++) {
			Class<?> type = rows.getFirst().get(column).getClass();
			Object[] values = (Object[]) Array.newInstance(type, rows.size());
			for (int row = 0; row < values.length; row++) {
				values[row] = rows.get(row).get(column);
			}
			parameters.add(values);
			sql.add("(select ?::" + TYPES.get(type) + "[])");
		}
		return sql.toString();
	}

}
