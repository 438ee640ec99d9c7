package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

import javax.sql.DataSource;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.schema.Schema;
import dev.sm.storage.NodeStorage;
import dev.sm.testkit.NodeStorageContractTests;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("full")
class PostgreSqlNodeContractTests extends NodeStorageContractTests {

	private static DatabaseServerFixture server;

	@BeforeAll
	static void startServer() {
		server = DatabaseServerFixture.postgreSql();
	}

	@Override
	protected NodeStorage createNode() {
		server.clear();
		return JdbcNodes.on(server, server.url());
	}

	@Test
	void unusedConnectionHasNoOpenTransaction() throws SQLException {
		Duration timeout = Duration.ofSeconds(20);
		DataSource driver = new DriverManagerDataSource(server.url(), server.username(), server.password());
		try (JdbcConnections connections = new JdbcConnections("n1", driver, Dialect.POSTGRESQL.session(timeout),
				timeout, 1, new Schema("SM_", true)); Connection unused = connections.command()) {
			int process = unused.unwrap(PGConnection.class).getBackendPID();
			assertThat(new JdbcTemplate(driver).queryForObject("select state from pg_stat_activity where pid = ?",
					String.class, process))
				.isEqualTo("idle");
		}
	}

}
