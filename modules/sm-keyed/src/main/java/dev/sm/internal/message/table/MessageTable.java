package dev.sm.internal.message.table;

import java.sql.Connection;
import java.sql.SQLException;

import javax.sql.DataSource;

import dev.sm.internal.fence.DatabaseMonitor;
import dev.sm.internal.fence.EpochTable;
import dev.sm.internal.fence.JdbcFencedTransactions;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.keyed.sql.PacketLimit;
import dev.sm.internal.keyed.sql.PortableName;
import dev.sm.internal.schema.Schema;

import org.springframework.jdbc.core.JdbcTemplate;

/**
 * The messages and timers of one service, which are rows of a table in the application's
 * database. The primary key is the hash of the key, the service, the inbox and
 * {@code seq}, which counts up for messages and is negative for timers. {@code due_at} is
 * when a row first became due, and {@code next_at} is from when polls find it. Times are
 * milliseconds since 1970.
 * <p>
 * A row is not locked or marked as taken before its delivery, because each key has one
 * owner. If a former owner is still running, both try to delete the row in their
 * listener's transaction, and only one can commit. This class prepares the table, and
 * creates the objects that have the statements for each subject. Thread-safe.
 */
public final class MessageTable {

	private final MessageDatabase database;

	private final MessageSearch search;

	private final MessageReader reader;

	private final MessageWriter writer;

	private final BulkChanges bulk;

	private final MessageRemover remover;

	private final MessageRetries retries;

	private final PollVisibility visibility;

	private final ListeningMarkers markers;

	private final OperatorQueries operatorQueries;

	/**
	 * Detects the database, and creates or checks the table.
	 * @throws IllegalStateException if the database or the table is not available
	 */
	public MessageTable(JdbcFencedTransactions fence, DatabaseMonitor monitor, Schema schema, String service) {
		DataSource dataSource = fence.requireOneDatabase("An inbox");
		JdbcTemplate jdbc = new JdbcTemplate(dataSource);
		String storedService = PortableName.of(service);
		MessageSql sql;
		MessageSequence sequence;
		PacketLimit packets;
		try (Connection connection = dataSource.getConnection()) {
			Dialect dialect = Dialect.require(connection, "An inbox");
			schema.prepare(connection, Schema.Script.MESSAGE);
			String table = schema.qualified(connection, "sm_message");
			EpochTable epochs = new EpochTable(schema.qualified(connection, "sm_shard_epoch"));
			boolean postgreSql = dialect == Dialect.POSTGRESQL;
			boolean lateralJoins = Dialect.isPostgreSqlWithoutCitus(connection);
			sequence = postgreSql ? new MessageSequence(connection, table, storedService, !lateralJoins) : null;
			sql = new MessageSql(table, storedService, dialect, lateralJoins);
			this.database = new MessageDatabase(fence.transactions(), monitor, jdbc, sql,
					connection.getMetaData().getURL(), connection.getCatalog());
			packets = PacketLimit.of(connection);
			this.markers = new ListeningMarkers(epochs, this.database);
		}
		catch (SQLException ex) {
			throw new IllegalStateException("The database for inboxes failed: " + ex.getMessage(), ex);
		}
		// so that the monitor knows the server before the first send
		monitor.tick();
		this.reader = new MessageReader(sql, this.database, monitor);
		this.search = new MessageSearch(jdbc, sql.withIndex("by_next_at"), sql.service(), sql.dialect(),
				sql.lateralJoins(), this.reader);
		this.bulk = new BulkChanges(sql, this.database, this.search);
		this.writer = new MessageWriter(sql, this.database, this.bulk, sequence, packets);
		this.remover = new MessageRemover(sql, this.database, this.bulk);
		this.retries = new MessageRetries(sql, this.database);
		this.visibility = new PollVisibility(sql, this.database);
		this.operatorQueries = new OperatorQueries(sql, this.search);
	}

	public MessageDatabase database() {
		return this.database;
	}

	public MessageSearch search() {
		return this.search;
	}

	public MessageReader reader() {
		return this.reader;
	}

	public MessageWriter writer() {
		return this.writer;
	}

	public BulkChanges bulk() {
		return this.bulk;
	}

	public MessageRemover remover() {
		return this.remover;
	}

	public MessageRetries retries() {
		return this.retries;
	}

	public PollVisibility visibility() {
		return this.visibility;
	}

	public ListeningMarkers markers() {
		return this.markers;
	}

	public OperatorQueries operatorQueries() {
		return this.operatorQueries;
	}

}
