package dev.sm.benchmarks.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A PostgreSQL in the place of etcd, which instances coordinate through.
 */
final class PostgreSql extends Etcd {

	private final Path bin = bin();

	private final boolean root = "root".equals(System.getProperty("user.name"));

	PostgreSql(Network network, Path directory) {
		super(1, network, directory);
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
			throw new IllegalStateException("--coordination=jdbc needs Debian's package postgresql", ex);
		}
	}

	@Override
	void start(Member member) {
		Path data = directory(member);
		if (!Files.exists(data)) {
			Commands.run("mkdir", data.toString());
			if (this.root) {
				Commands.run("chown", "postgres", data.toString());
			}
			Commands.run(command("initdb", "-D", data.toString(), "-A", "trust", "-U", "sm", "--no-sync")
				.toArray(String[]::new));
			letIn(data.resolve("pg_hba.conf"));
		}
		member.process()
			.start(member.site()
				.within(command("postgres", "-D", data.toString(), "-h", member.site().host(), "-p",
						String.valueOf(member.clientPort()), "-k", "", "-c", "fsync=off")));
	}

	/** Participants have addresses of their own, which nobody else reaches. */
	private static void letIn(Path access) {
		try {
			Files.writeString(access, "host all all all trust\n", StandardOpenOption.APPEND);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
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
		Member server = members().get(0);
		return List.of("--sm.coordination.type=jdbc", "--sm.coordination.jdbc.initialize-schema=always",
				"--spring.datasource.url=jdbc:postgresql://" + site.wayTo(server.site(), server.clientPort())
						+ "/postgres?user=sm");
	}

}
