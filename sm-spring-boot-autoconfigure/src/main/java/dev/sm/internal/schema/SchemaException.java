package dev.sm.internal.schema;

import java.sql.SQLException;

import org.jspecify.annotations.Nullable;

/**
 * Exception for tables that are missing and stay so, however long sm waits. The message
 * has the database's reason and the fix.
 */
public final class SchemaException extends IllegalStateException {

	private static final long serialVersionUID = 1L;

	SchemaException(String message, @Nullable SQLException cause) {
		super(message, cause);
	}

}
