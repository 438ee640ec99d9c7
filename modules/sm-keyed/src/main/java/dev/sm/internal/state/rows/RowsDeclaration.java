package dev.sm.internal.state.rows;

import java.util.Locale;
import java.util.regex.Pattern;

import dev.sm.internal.start.StartFailureException;

import org.springframework.util.Assert;

/**
 * The arguments with which the application has declared the rows of a table.
 *
 * @param table the name of the table, which may begin with its schema
 * @param type the record whose components are the columns to read and write
 */
public record RowsDeclaration(String service, String table, String keyColumn, Class<?> type) {

	private static final String IDENTIFIER = "[\\p{L}_][\\p{L}\\d_$]{0,127}";

	private static final Pattern TABLE = Pattern.compile("(" + IDENTIFIER + "\\.)?" + IDENTIFIER);

	public RowsDeclaration {
		Assert.isTrue(TABLE.matcher(table).matches(), "The name of a table must be an identifier without quotes, "
				+ "such as 'account' or 'billing.account' (was '" + table + "')");
		Assert.isTrue(keyColumn.matches(IDENTIFIER), "The key column of table '" + table
				+ "' must be one identifier without quotes (was '" + keyColumn + "')");
		Assert.isTrue(type.isRecord(), "The columns of table '" + table + "' must be the components of a record, and "
				+ type.getName() + " is none");
	}

	/**
	 * Returns the name that stands for a state's name in receipts and errors. No state
	 * can have it. It must never change, because the hashes of receipts include it.
	 */
	String name() {
		return (this.table + "(" + this.keyColumn + ")").toLowerCase(Locale.ROOT);
	}

	/** Returns the error for a table that does not fit this declaration. */
	public StartFailureException mistake(String reason, String action) {
		return new StartFailureException("The table '" + this.table + "' cannot be updated through "
				+ this.type.getName() + ", because " + reason + ".", action);
	}

}
