package dev.sm.benchmarks.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A PostgreSQL that instances coordinate through.
 */
final class PostgreSql extends PrimaryServer {

	private final Path bin = bin();

	private final boolean root = "root".equals(System.getProperty("user.name"));

	PostgreSql(Network network, Path directory) {
		super(network, directory);
		try {
			// it runs as another user
			Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	private static Path bin() {
		try (Stream<Path> versions = Files.list(Path.of("/usr/lib/postgresql"))) {
			return versions.map((version) -> version.resolve("bin"))
				.filter((bin) -> Files.isExecutable(bin.resolve("postgres")))
				.findFirst()
				.orElseThrow();
		}
		catch (IOException ex) {
			throw new IllegalStateException("--coordination=postgresql needs Debian's package postgresql", ex);
		}
	}

	@Override
	void start(Member member) {
		Path data = directory(member);
		if (!Files.exists(data)) {
			create(data);
			Commands.run(command("initdb", "-D", data.toString(), "-A", "trust", "-U", "sm", "--no-sync")
				.toArray(String[]::new));
			turnOffFsync(data);
		}
		member.process()
			.start(member.site()
				.within(command("postgres", "-D", data.toString(), "-h", member.site().host(), "-p",
						String.valueOf(member.clientPort()), "-k", "")));
	}

	/** Not on the command line, so that {@code alter system} can turn it on. */
	private static void turnOffFsync(Path data) {
		try {
			Files.writeString(data.resolve("postgresql.conf"), "fsync = off\n", StandardOpenOption.APPEND);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	@Override
	void promote(Member old, Member next) {
		create(directory(next));
		Commands.run(command("pg_basebackup", "-h", ProxySite.HOST, "-p", "" + old.clientPort(), "-U", "sm", "-D",
				directory(next).toString(), "--write-recovery-conf", "--no-sync", "--checkpoint=fast")
			.toArray(String[]::new));
		startAndAwait(next);
		sql(old, "alter system set default_transaction_read_only = on");
		sql(old, "select pg_reload_conf()");
		String since = sql(old, "select now() + interval '0.2 s'");
		await(old,
				"select now() > '%s' and not exists (select from pg_stat_activity where xact_start < '%1$s' and usename = 'sm')"
					.formatted(since));
		await(next, "select pg_last_wal_replay_lsn() >= '" + sql(old, "select pg_current_wal_lsn()") + "'");
		sql(next, "select pg_promote()");
	}

	private void create(Path data) {
		Commands.run("mkdir", "-m", "700", data.toString());
		if (this.root) {
			Commands.run("chown", "postgres", data.toString());
		}
	}

	private void await(Member member, String query) {
		Waits.until(query, Duration.ofSeconds(60), () -> sql(member, query).equals("t"));
	}

	private String sql(Member member, String statement) {
		return Commands.output(this.bin.resolve("psql").toString(), "-XqAt", "-h", ProxySite.HOST, "-p",
				"" + member.clientPort(), "-U", "sm", "-c", statement, "postgres");
	}

	/** The server refuses to run as root. */
	private List<String> command(String program, String... arguments) {
		List<String> command = new ArrayList<>();
		if (this.root) {
			command.addAll(List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"));
		}
		command.add(this.bin.resolve(program).toString());
		command.addAll(List.of(arguments));
		return command;
	}

	@Override
	boolean healthy(Member member) {
		try {
			Commands.run(this.bin.resolve("pg_isready").toString(), "-h", member.site().host(), "-p",
					String.valueOf(member.clientPort()));
			return true;
		}
		catch (IllegalStateException ex) {
			return false;
		}
	}

	@Override
	List<String> arguments(Site site) {
		return List.of("--sm.coordination.type=jdbc", "--sm.jdbc.initialize-schema=always",
				"--spring.datasource.url=jdbc:postgresql://" + address(site) + "/postgres?user=sm");
	}

}
