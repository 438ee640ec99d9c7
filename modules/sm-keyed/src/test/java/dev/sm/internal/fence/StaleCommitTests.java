package dev.sm.internal.fence;

import java.util.UUID;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.DatabaseServerFixture;
import org.h2.jdbcx.JdbcConnectionPool;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class StaleCommitTests {

	@Test
	void noneOnH2() {
		JdbcConnectionPool pool = JdbcConnectionPool.create("jdbc:h2:mem:" + UUID.randomUUID(), "", "");
		check(pool, 500);
		pool.dispose();
	}

	@Test
	@Tag("full")
	void noneOnPostgreSql() {
		check(DatabaseServerFixture.postgreSql(), 2_000);
	}

	@Test
	@Tag("full")
	void noneOnMariaDb() {
		check(DatabaseServerFixture.mariaDb(), 2_000);
	}

	@Test
	@Tag("full")
	void noneOnMySql() {
		check(DatabaseServerFixture.mySql(), 2_000);
	}

	private static void check(DatabaseServerFixture server, int transactions) {
		try (HikariDataSource dataSource = new HikariDataSource()) {
			dataSource.setJdbcUrl(server.url());
			dataSource.setUsername(server.username());
			dataSource.setPassword(server.password());
			check(dataSource, transactions);
		}
	}

	/** Without the fence the same program finds some, or it would prove nothing. */
	private static void check(DataSource dataSource, int transactions) {
		try (PausedOwners owners = new PausedOwners(dataSource, false)) {
			assertThat(owners.run(transactions / 10)).isPositive();
		}
		try (PausedOwners owners = new PausedOwners(dataSource, true)) {
			assertThat(owners.run(transactions)).isZero();
			assertThat(owners.pauses()).isGreaterThan(transactions / 10);
		}
	}

}
