package dev.sm.internal.coordination.jdbc;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

import javax.sql.DataSource;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.fixture.RedisServerFixture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/**
 * The contract behind PgBouncer, which gives each transaction any of few connections.
 */
@Tag("full")
class PgBouncerContractTests extends JdbcStoreContract {

	private static final Path BINARY = Path.of("/usr/sbin/pgbouncer");

	@TempDir
	private static Path directory;

	private static Process process;

	private static String url;

	@BeforeAll
	static void startPooler() throws IOException {
		Assumptions.assumeTrue(Files.isExecutable(BINARY), "skipped: no pgbouncer on this machine");
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		int port = RedisServerFixture.freePort();
		Path configuration = Files.writeString(directory.resolve("pgbouncer.ini"), """
				[databases]
				cache = host=127.0.0.1 port=%d dbname=cache user=%s password=%s
				[pgbouncer]
				listen_addr = 127.0.0.1
				listen_port = %d
				unix_socket_dir =
				auth_type = any
				pool_mode = transaction
				default_pool_size = 3
				ignore_startup_parameters = extra_float_digits
				""".formatted(server.port(), server.username(), server.password(), port));
		List<String> command = new ArrayList<>(List.of(BINARY.toString(), configuration.toString()));
		if ("root".equals(System.getProperty("user.name"))) {
			// it refuses to run as root
			Files.setPosixFilePermissions(directory,
					java.nio.file.attribute.PosixFilePermissions.fromString("rwxr-xr-x"));
			command.addAll(1, List.of("-u", "nobody"));
		}
		process = new ProcessBuilder(command).redirectErrorStream(true)
			.redirectOutput(directory.resolve("log").toFile())
			.start();
		url = "jdbc:postgresql://127.0.0.1:" + port + "/cache";
		Awaitility.await().until(PgBouncerContractTests::answers);
	}

	private static boolean answers() {
		try (Connection connection = DriverManager.getConnection(url, "any", "")) {
			return connection.isValid(5);
		}
		catch (SQLException ex) {
			return false;
		}
	}

	@AfterAll
	static void stopPooler() {
		if (process != null) {
			process.destroy();
		}
	}

	@Override
	DataSource dataSource() {
		return pool(url, "any", "");
	}

}
