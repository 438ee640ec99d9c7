package dev.sm.internal.fence;

import java.util.UUID;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.DatabaseServerFixture;
import org.h2.jdbcx.JdbcConnectionPool;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** Pauses owners at random points. {@link TakeoverTests} has the single scenarios. */
@Tag("full")
class StaleCommitTests {

	/** A quarter of them are paused, so each of the five points is hit about 20 times. */
	private static final int TRANSACTIONS = 400;

	@Test
	void noneOnH2() {
		JdbcConnectionPool pool = JdbcConnectionPool.create("jdbc:h2:mem:" + UUID.randomUUID(), "", "");
		check(pool);
		pool.dispose();
	}

	@Test
	void noneOnPostgreSql() {
		check(DatabaseServerFixture.postgreSql());
	}

	@Test
	void noneOnMariaDb() {
		check(DatabaseServerFixture.mariaDb());
	}

	@Test
	void noneOnMySql() {
		check(DatabaseServerFixture.mySql());
	}

	private static void check(DatabaseServerFixture server) {
		try (HikariDataSource dataSource = new HikariDataSource()) {
			dataSource.setJdbcUrl(server.url());
			dataSource.setUsername(server.username());
			dataSource.setPassword(server.password());
			check(dataSource);
		}
	}

	/** Without the fence the same program finds some, or it would prove nothing. */
	private static void check(DataSource dataSource) {
		try (PausedOwners owners = new PausedOwners(dataSource, false)) {
			assertThat(owners.run(TRANSACTIONS / 10)).isPositive();
		}
		try (PausedOwners owners = new PausedOwners(dataSource, true)) {
			assertThat(owners.run(TRANSACTIONS)).isZero();
			assertThat(owners.pauses()).isGreaterThan(TRANSACTIONS / 10);
		}
	}

}
