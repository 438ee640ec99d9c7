package dev.sm.benchmarks.chaos;

import java.nio.file.Path;

/** A database server on the loopback interface, for programs in other packages. */
public final class Database implements AutoCloseable {

	private final Network network = new Proxies();

	private final PrimaryServer server;

	private final String url;

	/**
	 * Creates a server that is not started yet.
	 * @param product {@code postgresql} or {@code mariadb}
	 * @param directory where its data and its log are
	 */
	public Database(String product, Path directory) {
		this.server = switch (product) {
			case "postgresql" -> new PostgreSql(this.network, directory);
			case "mariadb" -> new MariaDb(this.network, directory);
			default -> throw new IllegalArgumentException("'" + product + "' is neither postgresql nor mariadb");
		};
		this.url = "jdbc:" + product + "://" + this.server.members().get(0).server()
				+ (product.equals("mariadb") ? "/sm" : "/postgres") + "?user=sm";
	}

	/** Starts the server, and waits until it answers. */
	public void start() {
		this.server.start();
	}

	/** The JDBC URL, with the user. */
	public String url() {
		return this.url;
	}

	@Override
	public void close() {
		this.server.close();
		this.network.close();
	}

}
