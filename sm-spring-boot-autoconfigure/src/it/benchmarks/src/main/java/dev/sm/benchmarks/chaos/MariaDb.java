package dev.sm.benchmarks.chaos;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A MariaDB that instances coordinate through. */
final class MariaDb extends PrimaryServer {

	MariaDb(Network network, Path directory) {
		super(network, directory);
	}

	@Override
	void start(Member member) {
		if (!Files.exists(directory(member))) {
			Commands
				.run(server("mariadb-install-db", member, "--skip-test-db", "--auth-root-authentication-method=normal")
					.toArray(String[]::new));
		}
		member.process()
			.start(server("mariadbd", member, "--port=" + member.clientPort(), "--bind-address=" + ProxySite.HOST,
					"--socket=" + socket(member), "--skip-name-resolve", "--innodb-use-native-aio=0",
					// enough to survive kill -9
					"--innodb-flush-log-at-trx-commit=2"));
	}

	@Override
	void start() {
		super.start();
		createUser(members().get(0));
	}

	private void createUser(Member member) {
		sql(member, "create database sm; create user sm@'127.0.0.1'; grant all on sm.* to sm@'127.0.0.1'");
	}

	@Override
	void promote(Member old, Member next) {
		startAndAwait(next);
		createUser(next);
		sql(old, "set global read_only = 1");
		Path dump = directory(next).resolve("dump.sql");
		Commands.run("mariadb-dump", "--no-defaults", "--socket=" + socket(old), "--user=root", "--single-transaction",
				"--hex-blob", "--result-file=" + dump, "--databases", "sm");
		sql(next, "source " + dump);
	}

	@Override
	boolean healthy(Member member) {
		try {
			sql(member, "select count(*) from mysql.user");
			return true;
		}
		catch (IllegalStateException ex) {
			return false;
		}
	}

	@Override
	List<String> arguments(Site site) {
		return List.of("--sm.coordination.type=jdbc", "--sm.jdbc.initialize-schema=always",
				"--spring.datasource.url=jdbc:mariadb://" + address(site) + "/sm?user=sm");
	}

	private List<String> server(String program, Member member, String... arguments) {
		List<String> command = new ArrayList<>(List.of(program, "--no-defaults", "--datadir=" + directory(member),
				"--user=" + System.getProperty("user.name"), "--innodb-log-file-size=8M",
				"--innodb-buffer-pool-size=32M"));
		command.addAll(List.of(arguments));
		return command;
	}

	private void sql(Member member, String statements) {
		Commands.run("mariadb", "--no-defaults", "--socket=" + socket(member), "--user=root",
				"--execute=" + statements);
	}

	private Path socket(Member member) {
		return directory(member).resolve("socket");
	}

}
