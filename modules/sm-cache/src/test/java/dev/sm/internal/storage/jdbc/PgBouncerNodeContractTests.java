package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.fixture.PgBouncer;
import dev.sm.storage.NodeStorage;
import dev.sm.testkit.NodeStorageContractTests;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("full")
class PgBouncerNodeContractTests extends NodeStorageContractTests {

	@RegisterExtension
	static final PgBouncer pooler = new PgBouncer();

	@Override
	protected NodeStorage createNode() {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		server.clear();
		return JdbcNodes.on(server, pooler.url());
	}

	@Test
	void nodeLeavesNothingInTheSessionsThatTheApplicationGetsNext() throws SQLException {
		try (NodeStorage node = createNode()) {
			for (int i = 0; i < 20; i++) {
				JdbcNodes.assertWritable(node);
			}
		}
		// open transactions, so that each connection has another of the three sessions
		try (Connection first = open(); Connection second = open(); Connection third = open()) {
			for (Connection connection : List.of(first, second, third)) {
				assertThat(new JdbcTemplate(new SingleConnectionDataSource(connection, true)).queryForList(
						"select name from pg_settings where setting <> reset_val and name ~ 'timeout|isolation'"
								+ " union select statement from pg_prepared_statements",
						String.class))
					.isEmpty();
			}
		}
	}

	private static Connection open() throws SQLException {
		Connection connection = DriverManager.getConnection(pooler.url(), "any", "");
		connection.setAutoCommit(false);
		return connection;
	}

}
