package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;

import javax.sql.DataSource;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.schema.Schema;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeStorage;
import dev.sm.testkit.NodeStorageContractTests;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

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

	@ParameterizedTest
	@ValueSource(strings = { "prepareThreshold=-1", "autosave=always" })
	void nodeIsWritableWithTheSettingsOfTheDriver(String settings) {
		try (NodeStorage node = JdbcNodes.on(server,
				server.url() + "?options=-c%20default_transaction_isolation=serializable&" + settings)) {
			JdbcNodes.assertWritable(node);
		}
	}

	// https://github.com/laravel/framework/pull/53404
	@Test
	void connectionsToAnOldPrimaryAreReplaced() {
		JdbcTemplate admin = new JdbcTemplate(
				new DriverManagerDataSource(server.url(), server.username(), server.password()));
		AtomicBoolean readOnly = new AtomicBoolean();
		DataSource source = new DriverManagerDataSource(server.url(), server.username(), server.password()) {
			@Override
			protected Connection getConnectionFromDriver(Properties properties) throws SQLException {
				boolean reader = readOnly.get();
				properties.setProperty("ApplicationName", reader ? "reader" : "primary");
				properties.setProperty("options", "-c default_transaction_read_only=" + reader);
				return super.getConnectionFromDriver(properties);
			}
		};
		try (NodeStorage node = new JdbcNodeFactory(new JdbcNodeFactory.Settings(true, 2, Duration.ofMinutes(1)),
				() -> "sm_", (config) -> source)
			.create(new NodeConfig("n1", server.url(), null, null, Duration.ofSeconds(20), null))) {
			JdbcNodes.assertWritable(node);
			readOnly.set(true);
			await().untilAsserted(() -> {
				admin.execute(
						"select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'primary'");
				assertThatException().isThrownBy(() -> JdbcNodes.assertWritable(node))
					.withMessageContaining("read-only");
			});
			readOnly.set(false);
			await().ignoreExceptions().untilAsserted(() -> JdbcNodes.assertWritable(node));
		}
	}

	@Test
	void unusedConnectionHasNoOpenTransaction() throws SQLException {
		Duration timeout = Duration.ofSeconds(20);
		DataSource driver = new DriverManagerDataSource(server.url(), server.username(), server.password());
		try (JdbcConnections connections = new JdbcConnections("n1", driver, NodeDriver.POSTGRESQL, timeout, 1,
				new Schema("sm_", true)); Connection unused = connections.borrow()) {
			int process = unused.unwrap(PGConnection.class).getBackendPID();
			assertThat(new JdbcTemplate(driver).queryForObject("select state from pg_stat_activity where pid = ?",
					String.class, process))
				.isEqualTo("idle");
		}
	}

}
