package dev.sm.internal.schema;

import java.sql.SQLException;

import org.jspecify.annotations.Nullable;

/**
 * Exception for a database or tables that sm cannot use, however long sm waits. The
 * message has the database's reason and the fix.
 */
public final class SchemaException extends IllegalStateException {

	private static final long serialVersionUID = 1L;

	SchemaException(String message, @Nullable SQLException cause) {
		super(message, cause);
	}

}
