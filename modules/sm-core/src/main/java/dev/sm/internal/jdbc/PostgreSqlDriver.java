package dev.sm.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;

import org.postgresql.jdbc.AutoSave;
import org.postgresql.jdbc.PgConnection;

import org.springframework.util.ClassUtils;

/** The settings of PostgreSQL's driver that change the meaning of sm's statements. */
public final class PostgreSqlDriver {

	private static final boolean PRESENT = ClassUtils.isPresent("org.postgresql.jdbc.PgConnection",
			PostgreSqlDriver.class.getClassLoader());

	private PostgreSqlDriver() {
	}

	/**
	 * Makes the driver send the statements that are created from now on as they are
	 * written. With {@code autosave}, it puts a savepoint around each one, so that a
	 * transaction can commit after a failure. With {@code prepareThreshold=-1}, it has
	 * the server describe all statements of a text before the first one is executed.
	 * Other drivers are left alone.
	 * @return what restores the settings
	 */
	public static Runnable sendAsWritten(Connection connection) throws SQLException {
		if (!PRESENT || !connection.isWrapperFor(PgConnection.class)) {
			return () -> {
			};
		}
		PgConnection driver = connection.unwrap(PgConnection.class);
		AutoSave autosave = driver.getAutosave();
		boolean forceBinary = driver.getForceBinary();
		int threshold = driver.getPrepareThreshold();
		driver.setAutosave(AutoSave.NEVER);
		driver.setForceBinary(false);
		driver.setPrepareThreshold((threshold < 0) ? 1 : threshold);
		return () -> {
			driver.setAutosave(autosave);
			driver.setForceBinary(forceBinary);
			driver.setPrepareThreshold(threshold);
		};
	}

}
