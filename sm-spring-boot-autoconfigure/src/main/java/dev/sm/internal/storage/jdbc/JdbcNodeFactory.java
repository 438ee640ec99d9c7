package dev.sm.internal.storage.jdbc;

import java.time.Duration;
import java.util.Set;

import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeFactory;
import dev.sm.storage.NodeStorage;
import org.jspecify.annotations.Nullable;

/**
 * Factory of database nodes: {@code jdbc:mariadb:}, {@code jdbc:mysql:}, {@code
 * jdbc:postgresql:} and {@code jdbc:h2:}, with the options of the driver. Creating a node
 * does not connect to the database.
 * <p>
 * A node stores its values in tables whose names start with {@code sm_}; the scripts that
 * create them are next to this class. Keys have at most 2,048 bytes, values at most 10
 * MiB. TTLs use the database's clock. Expired values are invisible, and are removed at
 * regular intervals. Every command is one transaction. Native operations are a {@code
 * JdbcOperations} with auto-commit and connections of its own.
 */
public final class JdbcNodeFactory implements NodeFactory {

	private final Settings settings;

	/** Creates a factory whose nodes create their tables if the database is embedded. */
	public JdbcNodeFactory() {
		this(Settings.DEFAULTS);
	}

	/**
	 * Creates a factory.
	 * @param settings the settings that all its nodes share
	 */
	public JdbcNodeFactory(Settings settings) {
		this.settings = settings;
	}

	@Override
	public Set<String> schemes() {
		return Set.of("jdbc");
	}

	@Override
	public NodeStorage create(NodeConfig config) {
		JdbcUrl url = JdbcUrl.of(config);
		DriverDataSource driver = DriverDataSource.of(config.id(), url, JdbcCommandExecutor.classLoader());
		JdbcErrors errors = new JdbcErrors(config);
		JdbcCommands commands = new JdbcCommands(config.id(), url.dialect());
		JdbcConnections connections = new JdbcConnections(config.id(), driver, url.dialect().session(config.timeout()),
				config.timeout(), this.settings.connections() + 1);
		WriterLeaseIssuer desk = new WriterLeaseIssuer(connections, commands, config.guard(), script(url));
		JdbcCommandExecutor node = new JdbcCommandExecutor(config.id(), connections, commands, errors, desk,
				config.timeout(), this.settings.connections());
		node.sweep(new ExpiredRowSweeper(config.id(), connections, url.dialect()), this.settings.sweepInterval());
		return new JdbcNode(config.id(), connections, node, errors);
	}

	private @Nullable SchemaScript script(JdbcUrl url) {
		Boolean create = this.settings.createTables();
		return ((create != null) ? create : url.embedded()) ? new SchemaScript(url.dialect()) : null;
	}

	/**
	 * Settings that all nodes of a factory share.
	 *
	 * @param createTables whether to create missing tables, or {@code null} to do so only
	 * in embedded databases
	 * @param connections the maximum number of concurrent commands per node, each with a
	 * connection: 1 to 1,000
	 * @param sweepInterval the interval between two sweeps of expired values, positive
	 */
	public record Settings(@Nullable Boolean createTables, int connections, Duration sweepInterval) {

		/**
		 * The default settings: tables are created in embedded databases, with 8
		 * connections and a sweep every minute.
		 */
		public static final Settings DEFAULTS = new Settings(null, 8, Duration.ofMinutes(1));

		public Settings {
			if (connections < 1 || connections > 1000) {
				throw new IllegalArgumentException(
						"'connections' must be between 1 and 1000 (was " + connections + ")");
			}
			if (sweepInterval.isZero() || sweepInterval.isNegative()) {
				throw new IllegalArgumentException("'sweepInterval' must be positive (was " + sweepInterval + ")");
			}
		}

	}

}
