package dev.sm.system.launcher;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A MariaDB from Debian's package. */
final class MariaDb extends MySql {

	MariaDb(Path data, int port, ServerProcess process) {
		super(Product.MARIADB, data, port, process);
	}

	@Override
	void initialize() {
		Commands.run(command("mariadb-install-db", "--skip-test-db").toArray(String[]::new));
	}

	@Override
	String program() {
		return "/usr/sbin/mariadbd";
	}

	/**
	 * Copies the primary with a dump of one snapshot, which blocks none of its writes.
	 * The dump also sets the position in the binary log from which this server follows.
	 */
	@Override
	public void startAsReplicaOf(Database primary) {
		start();
		administrator().execute(
				"change master to master_host = '127.0.0.1', master_port = %d, master_user = 'administrator', master_use_gtid = no"
					.formatted(primary.port));
		Path dump = this.data.resolve("primary.sql");
		runClient("mariadb-dump", primary, "--single-transaction", "--master-data", "--result-file=" + dump);
		runClient("mariadb", this, "--abort-source-on-error", "--execute=source " + dump);
		administrator().execute("start replica");
	}

	private static void runClient(String program, Database server, String... options) {
		List<String> command = new ArrayList<>(
				List.of(program, "--no-defaults", "--host=127.0.0.1", "--port=" + server.port, "--user=administrator"));
		command.addAll(List.of(options));
		command.add("sm");
		Commands.run(command.toArray(String[]::new));
	}

	@Override
	public void catchUpWith(Database primary) {
		awaitPosition(primary, "show master status", "select master_pos_wait(?, ?, ?)");
	}

}
