package dev.sm.internal.coordination.jdbc;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.coordination.CoordinationStore;
import dev.sm.testkit.CoordinationStoreContractTests;

/**
 * The contract on one database, whose tables the first store creates.
 */
abstract class JdbcStoreContract extends CoordinationStoreContractTests {

	/**
	 * The application of each database. Its pool keeps a connection until the JVM ends.
	 */
	private static final Map<Class<?>, DataSource> applications = new ConcurrentHashMap<>();

	abstract DataSource dataSource();

	static HikariDataSource pool(String url, String username, String password) {
		HikariDataSource pool = new HikariDataSource();
		pool.setJdbcUrl(url);
		pool.setUsername(username);
		pool.setPassword(password);
		pool.setMinimumIdle(0);
		return pool;
	}

	DataSource application() {
		return applications.computeIfAbsent(getClass(), (type) -> dataSource());
	}

	@Override
	protected CoordinationStore open() {
		return new JdbcCoordinationStore(
				new JdbcCoordinationStore.Settings(application(), "sm_", true, Duration.ofSeconds(5), null));
	}

}
