package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.init.ScriptException;
import org.springframework.jdbc.datasource.init.ScriptUtils;

/**
 * Script that creates missing tables.
 */
record SchemaScript(Dialect dialect) {

	void run(Connection connection) throws SQLException {
		try {
			ScriptUtils.executeSqlScript(connection,
					new ClassPathResource(this.dialect.schema(), SchemaScript.class.getClassLoader()));
		}
		catch (ScriptException ex) {
			throw (ex.getCause() instanceof SQLException cause) ? cause : new SQLException(ex.getMessage(), ex);
		}
	}

}
