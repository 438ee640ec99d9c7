package dev.sm.internal.fence;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.springframework.dao.support.DataAccessUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.util.function.ThrowingConsumer;

/**
 * Adds the advisory locks of PostgreSQL and MySQL to a {@link TestDatabase}. A lock is a
 * row, which other sessions see because they read uncommitted data. The conditions of
 * sm's statements take effect, and a kill closes a real session. H2 calls the public
 * static methods as SQL functions.
 */
public final class AdvisoryLockDatabase extends DelegatingDataSource {

	/** Part of each translated statement that searches for locks on PostgreSQL. */
	static final String SEARCH = "select pid";

	/** Part of each translated statement that ends a session. */
	static final String KILL = "abort_session";

	private final Map<String, ThrowingConsumer<Connection>> actions = new ConcurrentHashMap<>();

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

	/** Runs an action once, before the next statement that contains a text. */
	void beforeNext(String text, ThrowingConsumer<Connection> action) {
		this.actions.put(text, action);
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
			case "createStatement" -> createStatement(connection);
			case "commit" -> {
				on(connection).update("delete from pg_locks where pid = session_id()");
				yield TestDatabase.invoke(connection, method, arguments);
			}
			default -> invoke(connection, connection, method, arguments);
		});
	}

	private Statement createStatement(Connection connection) throws SQLException {
		Statement statement = connection.createStatement();
		return TestDatabase.proxy(Statement.class,
				(proxy, method, arguments) -> invoke(connection, statement, method, arguments));
	}

	private Object invoke(Connection connection, Object target, Method method, Object[] arguments) throws Throwable {
		if (arguments != null && arguments[0] instanceof String sql) {
			String translated = fromMySql(fromPostgreSql(sql));
			for (String text : this.actions.keySet()) {
				if (translated.contains(text)) {
					this.actions.remove(text).acceptWithException(connection);
				}
			}
			arguments[0] = translated;
		}
		return TestDatabase.invoke(target, method, arguments);
	}

	private static String fromPostgreSql(String sql) {
		return sql.replace("select pg_try_advisory_xact_lock_shared", "insert into pg_locks (number) values ")
			.replace("pg_terminate_backend", KILL)
			.replaceAll("\\(([\\w?:]+) << (\\d+)\\) \\|", "lshift($1, $2) +")
			.replaceAll("([\\w:]+) >> (\\d+)", "rshift($1, $2)")
			.replaceAll("([\\w:]+) & (\\d+)", "bitand($1, $2)");
	}

	private static String fromMySql(String sql) {
		return sql.replace("connection_id()", "session_id()")
			.replace("do release_lock", "delete from named_locks where name = ")
			.replace("information_schema.processlist", "(select session_id id from information_schema.sessions)")
			.replace("is_free_lock", "null is not distinct from is_used_lock")
			.replace(" if(", " casewhen(")
			.replaceAll("json_table\\('(.*?)'.* m\\b", "unnest(array$1) m (mark)")
			.replaceAll("^do ", "select ")
			.replaceAll("^kill (.*)", "call " + KILL + "($1)");
	}

}
