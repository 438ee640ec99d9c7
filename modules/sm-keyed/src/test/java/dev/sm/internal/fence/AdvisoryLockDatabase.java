package dev.sm.internal.fence;

import java.sql.Connection;
import java.sql.SQLException;

import org.springframework.dao.support.DataAccessUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Adds the advisory locks of PostgreSQL and MySQL to a {@link TestDatabase}. A lock is a
 * row, which other sessions see because they read uncommitted data. The conditions of
 * sm's statements take effect, and a kill closes a real session. H2 calls the public
 * static methods as SQL functions.
 */
public final class AdvisoryLockDatabase extends DelegatingDataSource {

	AdvisoryLockDatabase(TestDatabase database) {
		super(database);
		database.admin.execute("""
				set optimize_reuse_results 0;
				create table pg_locks (number bigint, pid int default session_id(),
				  classid bigint as (urshift(number, 32)), objid bigint as (bitand(number, 4294967295)),
				  locktype varchar default 'advisory', mode varchar default 'ShareLock');
				create table named_locks (name varchar, pid int default session_id());
				create alias get_lock for '%1$s.getLock';
				create alias is_used_lock for '%1$s.holderOf'""".formatted(getClass().getName()));
	}

	public static int getLock(Connection connection, String name, int timeout) {
		return (holderOf(connection, name) != null) ? 0
				: on(connection).update("insert into named_locks (name) values (?)", name);
	}

	public static Integer holderOf(Connection connection, String name) {
		return DataAccessUtils.singleResult(
				on(connection).queryForList("select pid from named_locks where name = ?", Integer.class, name));
	}

	private static JdbcTemplate on(Connection connection) {
		return new JdbcTemplate(new SingleConnectionDataSource(connection, true));
	}

	/** Counts the distinct instance numbers in the locks that are held. */
	int countInstanceNumbers() {
		return new JdbcTemplate(this).queryForList("""
				select cast(bitand(number, 65535) as varchar) from pg_locks
				union select regexp_substr(name, '[0-9]+') from named_locks where name like 'sm-of-%'""").size();
	}

	@Override
	public Connection getConnection() throws SQLException {
		Connection connection = super.getConnection();
		connection.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
		return TestDatabase.proxy(Connection.class, (proxy, method, arguments) -> switch (method.getName()) {
			case "equals" -> proxy == arguments[0];
			case "commit" -> {
				on(connection).update("delete from pg_locks where pid = session_id()");
				yield TestDatabase.invoke(connection, method, arguments);
			}
			default -> TestDatabase.invoke(connection, method, arguments);
		});
	}

}
