package dev.sm.internal.coordination.jdbc;

import java.time.Duration;

import javax.sql.DataSource;

import dev.sm.internal.coordination.polling.PollingCoordinationStore;
import org.jspecify.annotations.Nullable;

/**
 * Coordination store in a relational database: PostgreSQL, MariaDB, MySQL or H2. It uses
 * rows only, without advisory locks or other state of a connection, so it also works
 * through a pooler such as PgBouncer.
 * <p>
 * Beside a Hikari pool, the store keeps a few connections for itself, so that an
 * application with an exhausted pool keeps its sessions. Thread-safe.
 * <p>
 * A write needs more round trips than a renewal, and times out after a quarter of the
 * session's TTL, or 5 seconds at most. On a slow database, owners therefore keep their
 * shards while no shard can move and no instance can join.
 */
public final class JdbcCoordinationStore extends PollingCoordinationStore {

	/** Opens the store, without waiting for a connection. */
	public JdbcCoordinationStore(Settings settings) {
		super("the coordination database", new JdbcBackend(settings), settings.requestTimeout(),
				settings.pollInterval());
	}

	/**
	 * Settings for the database.
	 *
	 * @param dataSource the application's; beside a Hikari pool the store opens its own
	 * connections, and from any other it borrows one for each request
	 * @param tablePrefix the prefix of the tables' names
	 * @param initializeSchema whether to create missing tables, or {@code null} to do so
	 * only for an H2 database inside this JVM
	 * @param requestTimeout the timeout of one request; should be shorter than the
	 * interval of session renewals
	 * @param pollInterval how often an idle instance polls for changes, or {@code null}
	 * for an interval that grows with the number of instances
	 */
	public record Settings(DataSource dataSource, String tablePrefix, @Nullable Boolean initializeSchema,
			Duration requestTimeout, @Nullable Duration pollInterval) {

		public Settings {
			if (pollInterval != null
					&& (pollInterval.toMillis() < 10 || pollInterval.compareTo(Duration.ofMinutes(1)) > 0)) {
				throw new IllegalArgumentException(
						"the poll interval must be between 10 ms and 1 minute (was " + pollInterval + ")");
			}
		}

	}

}
