package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.Properties;

import dev.sm.storage.InvalidNodeException;

import org.springframework.jdbc.datasource.AbstractDriverBasedDataSource;
import org.springframework.util.ClassUtils;

/**
 * Data source that opens connections directly with a driver. Unlike {@code
 * DriverManager}, it has no static state, such as a global login timeout. Unlike Spring's
 * {@code SimpleDriverDataSource}, it does not log the URL, which may contain a password.
 */
final class DriverDataSource extends AbstractDriverBasedDataSource {

	private final Driver driver;

	private final JdbcUrl url;

	DriverDataSource(String node, JdbcUrl url) {
		this.driver = load(node, url.driver());
		this.url = url;
		setConnectionProperties(url.properties());
	}

	private static Driver load(String node, NodeDriver driver) {
		try {
			Class<?> type = ClassUtils.forName(driver.className(), null);
			return type.asSubclass(Driver.class).getDeclaredConstructor().newInstance();
		}
		catch (ReflectiveOperationException | LinkageError ex) {
			throw new InvalidNodeException(node,
					"its driver is not on the class path: add " + driver.coordinates() + " to the dependencies", ex);
		}
	}

	@Override
	protected Connection getConnectionFromDriver(Properties properties) throws SQLException {
		Connection connection = this.driver.connect(this.url.url(), properties);
		if (connection == null) {
			throw new SQLException("the driver rejects the URL", "08001");
		}
		return connection;
	}

}
