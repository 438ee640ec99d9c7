package dev.sm.system.launcher;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.Assert;

/**
 * A MySQL. Distributions install either it or MariaDB, so the environment variable
 * {@code SM_TEST_MYSQLD} names its program.
 */
class MySql extends Database {

	private static final String USERS = """
			create database if not exists sm;
			create user if not exists administrator@'127.0.0.1', sm@'127.0.0.1';
			grant all on *.* to administrator@'127.0.0.1';
			grant all on sm.* to sm@'127.0.0.1';
			""";

	MySql(Product product, Path data, int port, ServerProcess process) {
		super(product, data, port, process);
	}

	@Override
	void initialize() {
		Commands.run(command(program(), "--initialize-insecure").toArray(String[]::new));
	}

	String program() {
		String program = System.getenv("SM_TEST_MYSQLD");
		Assert.state(program != null, "SM_TEST_MYSQLD does not name the program 'mysqld' of a MySQL");
		return program;
	}

	@Override
	List<String> serverCommand() {
		try {
			Path users = Files.writeString(this.data.resolve("users.sql"), USERS);
			return command(program(), "--port=" + this.port, "--bind-address=127.0.0.1", "--socket=socket",
					"--init-file=" + users, "--loose-mysqlx=OFF", "--skip-name-resolve", "--server-id=" + this.port,
					"--log-bin=binlog", "--log-slave-updates", "--binlog-format=ROW", "--innodb-use-native-aio=0",
					// enough to survive kill -9
					"--innodb-flush-log-at-trx-commit=2", "--sync-binlog=0");
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	List<String> command(String program, String... arguments) {
		// a server that starts deletes the temporary tables that it finds, also those of
		// others
		String temporary = this.data + "-tmp";
		Commands.run("mkdir", "-p", temporary);
		List<String> command = new ArrayList<>(List.of(program, "--no-defaults", "--datadir=" + this.data,
				"--tmpdir=" + temporary, "--user=" + System.getProperty("user.name")));
		command.addAll(List.of(arguments));
		return command;
	}

	@Override
	public void setReadOnly(boolean readOnly) {
		administrator().execute("set global read_only = " + readOnly);
	}

	/** Copies the primary with the clone plugin, which blocks none of its writes. */
	@Override
	public void startAsReplicaOf(Database primary) {
		JdbcTemplate source = primary.administrator();
		// a primary that is itself a clone has the plugin already
		if (source.queryForList("select 1 from information_schema.plugins where plugin_name = 'clone'").isEmpty()) {
			source.execute("install plugin clone soname 'mysql_clone.so'");
		}
		source.execute("clone local data directory = '%s'".formatted(this.data.toAbsolutePath()));
		start();
		Map<String, @Nullable Object> copy = administrator()
			.queryForMap("select binlog_file, binlog_position from performance_schema.clone_status");
		administrator().execute("""
				change replication source to source_host = '127.0.0.1', source_port = %d,
				source_user = 'administrator', source_log_file = '%s', source_log_pos = %s
				""".formatted(primary.port, copy.get("binlog_file"), copy.get("binlog_position")));
		administrator().execute("start replica");
	}

	@Override
	public void catchUpWith(Database primary) {
		awaitPosition(primary, "show binary log status", "select source_pos_wait(?, ?, ?)");
	}

	void awaitPosition(Database primary, String showPosition, String waitForPosition) {
		Map<String, @Nullable Object> log = primary.administrator().queryForMap(showPosition);
		Long events = administrator().queryForObject(waitForPosition, Long.class, log.get("File"), log.get("Position"),
				TIMEOUT.toSeconds());
		Assert.state(events != null && events >= 0, () -> this.process + " has not caught up with its primary");
	}

	@Override
	public void stopReplication() {
		administrator().execute("stop replica");
	}

	@Override
	public void promote() {
		stopReplication();
		administrator().execute("reset replica all");
	}

	@Override
	JdbcTemplate administrator() {
		return new JdbcTemplate(new DriverManagerDataSource(url().replace("user=sm", "user=administrator")));
	}

}
