package dev.sm.internal.coordination.jdbc;

import java.util.Locale;

import dev.sm.coordination.StoreAccessException;

/**
 * Supported database, with its differences from the others.
 */
enum Database {

	/**
	 * PostgreSQL. It confirms a commit only once it is on disk. The notification is sent
	 * with the commit. Its start time is a number, because each client has its own time
	 * zone.
	 */
	POSTGRESQL("cast(extract(epoch from pg_postmaster_start_time()) as text)",
			", pg_notify('sm_store', '')," + " case current_setting('synchronous_commit') when 'off'"
					+ " then set_config('synchronous_commit', 'on', true) end"),

	/**
	 * MariaDB and MySQL. The high bits of the function's result are the server's id and
	 * start time.
	 */
	MYSQL("cast(uuid_short() >> 24 as char)", ""),

	/**
	 * H2. The table with the id of the start is empty after each start. The result is
	 * then a dash, because in Oracle mode an empty text is null.
	 */
	H2("coalesce((select cast(max(id) as varchar) from SM_START), '-')", "");

	private final String server;

	private final String settings;

	Database(String server, String settings) {
		this.server = server;
		this.settings = settings;
	}

	static Database of(String product) {
		return switch (product.toLowerCase(Locale.ROOT)) {
			case "postgresql" -> POSTGRESQL;
			case "mysql", "mariadb" -> MYSQL;
			case "h2" -> H2;
			default -> throw new StoreAccessException("sm cannot coordinate through " + product
					+ ". It works with PostgreSQL, MariaDB, MySQL and H2: name such a DataSource in"
					+ " 'sm.coordination.jdbc.data-source', or set 'sm.coordination.type' to redis, etcd, consul or raft",
					null);
		};
	}

	/** The expression for the identity and start of the server. */
	String server() {
		return this.server;
	}

	/** Locks the store, and returns the identity and start of the server. */
	String lock() {
		return "select revision, oldest, server, " + this.server + " as present" + this.settings
				+ " from SM_STORE where id = 1 for update";
	}

}
