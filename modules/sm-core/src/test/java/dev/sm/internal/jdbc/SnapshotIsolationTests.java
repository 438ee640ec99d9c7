package dev.sm.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.DatabaseServerFixture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * sm's statements on a MariaDB with {@code innodb_snapshot_isolation}, by each driver.
 */
@Tag("full")
@ParameterizedClass
@CsvSource({ "mariadb, false", "mariadb, true", "mysql, false", "mysql, true" })
class SnapshotIsolationTests {

	private static final String INCREMENT = "update snapshot_counter set n = n + 1 where id = 1";

	private final DatabaseServerFixture server = DatabaseServerFixture.mariaDb();

	private final HikariDataSource pool = new HikariDataSource();

	private final JdbcTemplate jdbc = new JdbcTemplate(this.pool);

	private final TransactionTemplate transactions;

	SnapshotIsolationTests(String driver, boolean preparesOnServer) {
		this.pool.setJdbcUrl(this.server.url().replace("mariadb", driver) + "?useServerPrepStmts=" + preparesOnServer);
		this.pool.setUsername(this.server.username());
		this.pool.setPassword(this.server.password());
		this.transactions = new TransactionTemplate(new DataSourceTransactionManager(this.pool));
	}

	@BeforeEach
	void createCounter() {
		this.server.execute("create or replace table snapshot_counter (id int primary key, n int) select 1 id, 0 n");
	}

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void lockAndWriteSeePastTheSnapshot() {
		this.transactions.executeWithoutResult((status) -> {
			assertThat(count()).isZero();
			this.server.execute(INCREMENT);
			assertThat(this.jdbc.execute(SnapshotIsolationTests::lock)).isEqualTo(1);
			this.jdbc.execute(increment(5));
		});
		assertThat(count()).isEqualTo(2);
	}

	@Test
	void statementsOfTheApplicationKeepTheSetting() {
		assertThatThrownBy(() -> this.transactions.executeWithoutResult((status) -> {
			assertThat(count()).isZero();
			this.server.execute(INCREMENT);
			this.jdbc.execute(SnapshotIsolationTests::lock);
			this.jdbc.update(INCREMENT);
		})).hasMessageContaining(INCREMENT).hasMessageContaining("Record has changed");
	}

	@Test
	void timeoutsOfAStatementAndOfATransactionEndTheWaitForALock() throws SQLException {
		try (Connection other = this.server.connect()) {
			other.setAutoCommit(false);
			lock(other);
			// without its timeout, each would fail much later, with "Lock wait timeout
			// exceeded"
			assertThatThrownBy(() -> this.jdbc.execute(increment(1))).hasMessageFindingMatch("interrupted|cancelled");
			this.transactions.setTimeout(3);
			assertThatThrownBy(() -> this.transactions.execute((status) -> this.jdbc.execute(increment(0))))
				.hasMessageFindingMatch("interrupted|cancelled");
		}
	}

	private int count() {
		return this.jdbc.queryForObject("select n from snapshot_counter", Integer.class);
	}

	private static ConnectionCallback<Integer> increment(int timeout) {
		return (connection) -> Statements.execute(connection, timeout, INCREMENT, List.of());
	}

	private static int lock(Connection connection) throws SQLException {
		return Statements
			.query(connection, 0, "select n from snapshot_counter where id = ? for update", List.of(1),
					(row, number) -> row.getInt(1))
			.get(0);
	}

}
