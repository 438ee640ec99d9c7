package dev.sm.internal.message;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.fixture.MySqlSetup;
import dev.sm.internal.keyed.sql.IndexedStatements;
import dev.sm.internal.message.MessageContextTests.Tenants;
import dev.sm.message.Inbox;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.FieldSource;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.util.Assert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/** Messages arrive as they were sent, whatever the driver's settings and the encoding. */
@Tag("full")
class InboxDriverTests {

	private static final String TEXT = "\u0141\u00f3d\u017a \ud83d\ude00 '\"\\";

	private static final String LATIN_1 = "&characterEncoding=ISO-8859-1";

	private InboxFixture instance;

	@AfterEach
	void clear() {
		if (this.instance != null) {
			try (InboxFixture closed = this.instance) {
				new JdbcTemplate(closed.pool).batchUpdate("delete from sm_message", "delete from sm_shard_epoch");
			}
		}
	}

	@Test
	void postgreSqlDatabaseMayLackCharacters() {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		server.execute("create database western encoding 'WIN1252' template template0");
		start(server, server.url().replace("/cache", "/western") + "?stringtype=unspecified");
		assertThatAllArrives();
	}

	@Test
	void mySqlConnectionMayLackCharacters() {
		start(MySqlSetup.MYSQL_PREPARED.server(), MySqlSetup.MYSQL_PREPARED.url() + LATIN_1);
		assertThatAllArrives();
	}

	@ParameterizedTest
	@FieldSource("dev.sm.internal.state.StateDatabases#POSTGRESQL_SETTINGS")
	void messagesArriveWithEachPostgreSqlSetting(String settings) {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		start(server, server.url() + "?" + settings);
		assertThatAllArrives();
	}

	@ParameterizedTest
	@FieldSource("dev.sm.internal.state.StateDatabases#POSTGRESQL_SETTINGS")
	void plannerSettingsReachTheQuery(String settings) throws SQLException {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		try (Connection connection = DriverManager.getConnection(server.url() + "?" + settings, server.username(),
				server.password())) {
			// The driver changes its ways after five executions.
			for (int i = 0; i < 10; i++) {
				assertThat(IndexedStatements.query(connection, 0,
						"select current_setting('enable_seqscan') where current_user = ?", List.of(server.username()),
						(row, number) -> row.getString(1)))
					.containsExactly("off");
			}
		}
	}

	@Tag("nightly")
	@ParameterizedTest
	@EnumSource
	void messagesArriveWithEachDriver(MySqlSetup setup) {
		start(setup.server(), setup.url());
		assertThatAllArrives();
	}

	@Tag("nightly")
	@ParameterizedTest
	@EnumSource
	void messagesArriveThroughAConnectionInLatin1(MySqlSetup setup) {
		start(setup.server(), setup.url() + LATIN_1);
		assertThatAllArrives();
	}

	@Tag("nightly")
	@ParameterizedTest
	@EnumSource(names = { "MYSQL_PREPARED", "MARIADB" })
	void messagesArriveThroughATableInLatin1(MySqlSetup setup) {
		start(setup.server(), setup.url());
		String convert = "alter table sm_message convert to character set %1$s collate %1$s_bin";
		setup.server().execute(convert.formatted("latin1"));
		try {
			assertThatAllArrives();
		}
		finally {
			setup.server().execute(convert.formatted("utf8mb4"));
		}
	}

	/** MariaDB's packet has 16 MB by default. */
	@Tag("nightly")
	@ParameterizedTest
	@EnumSource(mode = EnumSource.Mode.MATCH_ALL, names = "MARIADB.*")
	void largestMessageThatIsAcceptedFitsIntoThePacket(MySqlSetup setup) {
		start(setup.server(), setup.url());
		List<Integer> lengths = new ArrayList<>();
		Inbox<String> inbox = this.instance.inboxes.atLeastOnce("work", String.class,
				(delivery) -> lengths.add(delivery.message().length()));
		int escaped = 8 * 1024 * 1024 - 1510;
		int plain = setup.url().startsWith("jdbc:mariadb") ? 2 * escaped : escaped;
		inbox.send("ada", "'".repeat(escaped));
		inbox.send("ada", "x".repeat(plain));
		Stream.of("'".repeat(escaped + 20), "x".repeat(plain + 40))
			.forEach((message) -> assertThatIllegalArgumentException().isThrownBy(() -> inbox.send("ada", message))
				.withMessageContaining("max_allowed_packet"));
		this.instance.runFor(Duration.ofSeconds(5));
		assertThat(lengths).containsExactly(escaped, plain);
	}

	private void start(DatabaseServerFixture server, String url) {
		HikariDataSource pool = new HikariDataSource();
		pool.setJdbcUrl(url);
		pool.setUsername(server.username());
		pool.setPassword(server.password());
		pool.setMaximumPoolSize(3);
		this.instance = new InboxFixture(pool);
	}

	/** Has a batch of messages and timers, and a large message that fails once. */
	private void assertThatAllArrives() {
		String key = TEXT + "\0" + "k".repeat(5000);
		String large = TEXT.repeat(10_000);
		Tenants tenants = new Tenants();
		this.instance.beans.registerSingleton("tenants", tenants);
		List<Map.Entry<String, String>> handled = new ArrayList<>();
		List<Integer> batchSizes = new ArrayList<>();
		Inbox<String> inbox = this.instance.inboxes.batched("work", String.class, (batch) -> {
			batchSizes.add(batch.size());
			batch.forEach((each) -> {
				Assert.state(!each.message().equals(large) || each.attempt() > 1, TEXT);
				handled.add(Map.entry(each.key() + each.timer() + tenants.getValue(), each.message()));
			});
		});
		tenants.setValue(TEXT);
		Stream.of("1", "2").forEach((name) -> inbox.schedule(key, key + name, TEXT, Instant.EPOCH));
		Stream.of(TEXT, large).forEach((message) -> inbox.send(key, message));
		tenants.setValue();
		this.instance.runDueTasks();
		assertThat(inbox.status(key).lastError()).endsWith(TEXT);
		this.instance.runFor(Duration.ofSeconds(5));
		assertThat(batchSizes).containsExactly(3, 1, 1);
		assertThat(handled).containsExactlyInAnyOrder(Map.entry(key + key + "1" + TEXT, TEXT),
				Map.entry(key + key + "2" + TEXT, TEXT), Map.entry(key + null + TEXT, TEXT),
				Map.entry(key + null + TEXT, large));
	}

}
