package dev.sm.internal.coordination.jdbc;

import java.time.Duration;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.coordination.CoordinationStore;
import dev.sm.testkit.CoordinationStoreContractTests;

/**
 * The contract on one database, whose tables the first store creates.
 */
abstract class JdbcStoreContract extends CoordinationStoreContractTests {

	abstract DataSource dataSource();

	static HikariDataSource pool(String url, String username, String password) {
		HikariDataSource pool = new HikariDataSource();
		pool.setJdbcUrl(url);
		pool.setUsername(username);
		pool.setPassword(password);
		return pool;
	}

	@Override
	protected CoordinationStore open() {
		return new JdbcCoordinationStore(
				new JdbcCoordinationStore.Settings(dataSource(), "SM_", true, Duration.ofSeconds(5), null));
	}

}
