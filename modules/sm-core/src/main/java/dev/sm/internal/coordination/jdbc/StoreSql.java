package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;

import dev.sm.coordination.StoreAccessException;
import dev.sm.internal.jdbc.Dialect;

/** The store's SQL that differs between databases. */
final class StoreSql {

	private static final String LOCK = "select revision, oldest, server, %s as present from sm_store where id = 1 for update";

	/**
	 * Also notifies the other instances at the commit, and makes PostgreSQL confirm that
	 * commit only once it is on disk.
	 */
	private static final String LOCK_POSTGRESQL = """
			select revision, oldest, server, %s as present, pg_notify('sm_store', ''),
			  case current_setting('synchronous_commit') when 'off' then set_config('synchronous_commit', 'on', true) end
			from sm_store where id = 1 for update""";

	private StoreSql() {
	}

	/** Detects the dialect, and refuses a database that cannot hold the store. */
	static Dialect requireDialect(Connection connection) throws SQLException {
		Dialect dialect = Dialect.of(connection);
		if (dialect == Dialect.OTHER) {
			throw new StoreAccessException("sm cannot coordinate through " + Dialect.productName(connection)
					+ ". It works with PostgreSQL, MariaDB, MySQL and H2: name such a DataSource in"
					+ " 'sm.coordination.jdbc.data-source', or set 'sm.coordination.type' to redis, etcd, consul or raft",
					null);
		}
		return dialect;
	}

	/**
	 * Returns an expression whose value changes with a restart or a failover. On H2,
	 * sm_start is empty after each start. The value is then a dash, because in Oracle
	 * mode an empty text is null.
	 */
	static String serverId(Dialect dialect) {
		return Objects.requireNonNullElse(dialect.serverId(),
				"coalesce((select cast(max(id) as varchar) from sm_start), '-')");
	}

	/** Returns the query that locks the store, and also reads the {@link #serverId}. */
	static String lock(Dialect dialect) {
		String sql = (dialect == Dialect.POSTGRESQL) ? LOCK_POSTGRESQL : LOCK;
		return sql.formatted(serverId(dialect));
	}

}
