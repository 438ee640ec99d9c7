package dev.sm.internal.storage.jdbc;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletionException;

import dev.sm.internal.jdbc.Dialect;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeFullException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * What sm sends to each kind of database, above all where MySQL is not MariaDB.
 */
class NodeDriverTests {

	private static final Duration TIMEOUT = Duration.ofMillis(2500);

	@Test
	void mySqlGetsNothingThatOnlyMariaDbKnows() {
		assertThat(NodeDriver.MYSQL.sessionSettings(TIMEOUT))
			.isEqualTo("set session sql_mode = 'STRICT_ALL_TABLES', time_zone = '+00:00',"
					+ " innodb_lock_wait_timeout = 3 /*!50708 , max_execution_time = 2500 */");
		assertThat(NodeDriver.MARIADB.sessionSettings(TIMEOUT))
			.endsWith(" /*M! , max_statement_time = 2.5, idle_transaction_timeout = 4 */"
					+ " /*!50708 , max_execution_time = 2500 */");
		assertThat(NodeDriver.MYSQL.sessionSettings(TIMEOUT)).doesNotContain("max_statement_time",
				"idle_transaction_timeout");
	}

	@ParameterizedTest
	@CsvSource({ "jdbc:mysql://h/c, MYSQL", "JDBC:MySQL://h:3307/c?sslMode=VERIFY_IDENTITY, MYSQL",
			"jdbc:mysql:loadbalance://a:3306/c, MYSQL", "jdbc:mariadb://h/c, MARIADB",
			"jdbc:postgresql://h/c, POSTGRESQL", "jdbc:h2:mem:c, H2" })
	void urlDeterminesTheDriver(String url, NodeDriver driver) {
		assertThat(JdbcUrl.of(config(url)).driver()).isEqualTo(driver);
	}

	@Test
	void mySqlsDriverGetsTheLimitsUnlessTheUrlHasThem() {
		JdbcUrl url = JdbcUrl.of(config("jdbc:mysql://h/c?socketTimeout=9"));
		assertThat(url.properties()).containsEntry("connectTimeout", "2500")
			.containsEntry("useServerPrepStmts", "true")
			.containsEntry("user", "u")
			.containsEntry("password", "secret")
			.doesNotContainKey("socketTimeout");
		assertThat(new DriverDataSource("n", url)).isNotNull();
		assertThat(url).asString().doesNotContain("secret");
	}

	@ParameterizedTest
	@CsvSource({ "1114, HY000", "1021, HY000", "0, 53100" })
	void fullDatabaseRefusesWritesAndStaysAvailable(int code, String state) {
		assertThat(new JdbcErrors(config("jdbc:mariadb://h/c"))
			.translate(new CompletionException(new SQLException("The table is full", state, code))))
			.isInstanceOf(NodeFullException.class)
			.hasMessage("node 'n' returned: The table is full");
	}

	@Test
	void errorThatQuotesARowIsNotRepeated() {
		SQLException denied = new SQLException("ERROR: permission denied\n  Where: parameter $1 = 'ada'", "42501");
		JdbcErrors errors = new JdbcErrors(config("jdbc:postgresql://h/c"));
		assertThat(errors.translate(new SQLException("Duplicate entry 'ada' for key 'PRIMARY'", "23000", 1062)))
			.hasMessageContainingAll("23000", "1062")
			.hasMessageNotContaining("ada")
			.hasNoCause();
		assertThat(errors.translate(denied)).hasMessageEndingWith("permission denied").hasNoCause();
	}

	@Test
	void passwordThatIsAnOrdinaryWordHidesNoError() {
		SQLException error = new SQLException("user \"postgres\" has no database \"misspelt\"", "3D000");
		NodeConfig config = new NodeConfig("n", "jdbc:postgresql://h/misspelt", "postgres", "postgres", TIMEOUT, null);
		assertThat(new JdbcErrors(config).notConnected(error)).hasMessageEndingWith(error.getMessage()).hasCause(error);
	}

	@ParameterizedTest
	@ValueSource(strings = { "jdbc:postgresql://h/c?token=s3cret", "jdbc:postgresql://u:s3@cret@h/c" })
	void secretOfAQuotedUrlIsMasked(String url) {
		assertThat(new JdbcErrors(config(url)).notConnected(new SQLException("Unable to parse URL " + url)))
			.hasMessageContainingAll("Unable to parse URL jdbc:postgresql://", "h/c")
			.hasMessageNotContaining("cret")
			.hasNoCause();
	}

	/**
	 * What the tables need of MySQL: InnoDB, its largest index, and nothing of MariaDB.
	 */
	@Test
	void theTablesAreForBoth() throws IOException {
		try (InputStream in = getClass().getResourceAsStream("/dev/sm/storage/jdbc/" + Dialect.MYSQL.scriptName(1))) {
			String script = new String(in.readAllBytes(), StandardCharsets.UTF_8);
			assertThat(script.split("create table if not exists sm_", -1)).hasSize(7);
			assertThat(script.split("engine = InnoDB row_format = dynamic", -1)).hasSize(7);
			assertThat(script).doesNotContainPattern("(?i)uuid|inet6|sequence|returning|page_compressed");
		}
	}

	private static NodeConfig config(String url) {
		return new NodeConfig("n", url, "u", "secret", TIMEOUT, null);
	}

}
