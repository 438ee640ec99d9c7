package dev.sm.internal.storage.jdbc;

import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

import javax.sql.DataSource;

import dev.sm.internal.schema.Schema;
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
 * create them are in {@code dev/sm/storage/jdbc}. Keys have at most 2,048 bytes, values
 * at most 10 MiB. TTLs use the database's clock. Expired values are invisible, and are
 * removed at regular intervals. Every command is one transaction.
 */
public final class JdbcNodeFactory implements NodeFactory {

	private final Settings settings;

	/** Asked when a node is created, before it touches its database. */
	private final Supplier<String> tablePrefix;

	/**
	 * Returns the source of a node's physical connections, or {@code null} if the driver
	 * opens them from the node's URL.
	 */
	private final Function<NodeConfig, @Nullable DataSource> sources;

	public JdbcNodeFactory(Settings settings, Supplier<String> tablePrefix,
			Function<NodeConfig, @Nullable DataSource> sources) {
		this.settings = settings;
		this.tablePrefix = tablePrefix;
		this.sources = sources;
	}

	@Override
	public Set<String> schemes() {
		return Set.of("jdbc");
	}

	@Override
	public NodeStorage create(NodeConfig config) {
		JdbcUrl url = JdbcUrl.of(config);
		boolean create = Objects.requireNonNullElse(this.settings.createTables(), url.embedded());
		DataSource dataSource = Objects.requireNonNullElseGet(this.sources.apply(config),
				() -> new DriverDataSource(config.id(), url));
		// The extra connection is for the timer thread, which sweeps and gets leases.
		JdbcConnections connections = new JdbcConnections(config.id(), dataSource, url.driver(), config.timeout(),
				this.settings.connections() + 1, new Schema(this.tablePrefix.get(), create));
		JdbcNode node = new JdbcNode(config, connections, create, this.settings.connections());
		node.scheduleSweeps(new ExpiredRowSweeper(config.id(), connections), this.settings.sweepInterval());
		return node;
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

	}

}
