package dev.sm.internal.fence;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.OtherThread;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.schema.Schema;
import org.h2.api.ErrorCode;
import org.h2.jdbcx.JdbcDataSource;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.util.function.ThrowingConsumer;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A new H2 database with sm's tables, in which a test can step in before or after a
 * statement. It can pose as PostgreSQL or MySQL, so that sm's SQL for them runs without a
 * server. That the real servers accept this SQL is left to the tests with the tag
 * {@code full}.
 */
public final class TestDatabase extends AbstractDataSource implements AutoCloseable {

	/** What the database reports as MySQL's {@code max_allowed_packet}. */
	public static final int MAX_PACKET_BYTES = 10_000;

	private final JdbcDataSource h2 = new JdbcDataSource();

	/** Reaches H2 directly: its statements are neither counted nor intercepted. */
	public final JdbcTemplate admin = new JdbcTemplate(this.h2);

	private final HikariDataSource pool = new HikariDataSource();

	private final Map<Step, Action> before = new ConcurrentHashMap<>();

	private final Map<Step, Action> after = new ConcurrentHashMap<>();

	private final List<Step> steps = new CopyOnWriteArrayList<>();

	private final Dialect dialect;

	/** The last timeout of each statement. */
	private final Map<String, Integer> timeouts = new ConcurrentHashMap<>();

	/** Where new connections lead. All servers have the same rows. */
	private volatile Server server = new Server(1, new AtomicBoolean());

	private volatile String binlogFormat = "ROW";

	private volatile CompletableFuture<Void> blocked;

	/** Gets each statement as sm has written it, and throws to fail it. */
	private volatile ThrowingConsumer<String> beforeStatement;

	public TestDatabase(Dialect dialect, Schema schema) {
		this.dialect = dialect;
		this.h2.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT="
				+ OtherThread.TIMEOUT.toMillis() + ((dialect != Dialect.H2) ? ";MODE=MySQL" : ""));
		this.admin.execute((Connection connection) -> {
			schema.prepare(connection, Schema.Script.STATE);
			return null;
		});
		if (dialect == Dialect.POSTGRESQL) {
			this.admin.execute(schema.named(H2Translation.POSTGRESQL_SETUP));
		}
		acceptAll();
		this.pool.setDataSource(this);
		this.pool.setMinimumIdle(1);
	}

	/** Returns a pool on this database, which starts at its first use. */
	public HikariDataSource pool() {
		return this.pool;
	}

	public void beforeNext(Step step, Action action) {
		this.before.put(step, action);
	}

	/** Runs an action once, before the next statement that contains a text. */
	public void beforeNext(String text, ThrowingConsumer<String> action) {
		this.beforeStatement = (sql) -> {
			if (sql.contains(text)) {
				acceptAll();
				action.acceptWithException(sql);
			}
		};
	}

	public void afterNext(Step step, Action action) {
		this.after.put(step, action);
	}

	/** Breaks the connection before the next such step reaches the database. */
	public void failNext(Step step) {
		beforeNext(step, TestDatabase::breakConnection);
	}

	/** Breaks the connection after the next such step has taken effect. */
	public void loseAnswerToNext(Step step) {
		afterNext(step, TestDatabase::breakConnection);
	}

	public static void breakConnection() throws SQLException {
		throw new SQLException("the connection is broken", "08006");
	}

	/** Fails each statement that begins with one of some verbs. */
	public void refuse(String... verbs) {
		this.beforeStatement = (sql) -> {
			if (Stream.of(verbs).anyMatch(sql::startsWith)) {
				throw new SQLException("the disk is full\nin the row of a customer", "53100");
			}
		};
	}

	public void acceptAll() {
		this.beforeStatement = (sql) -> {
		};
	}

	/** Returns a list that gets the SQL of each further statement. */
	public List<String> recordStatements() {
		List<String> statements = new CopyOnWriteArrayList<>();
		this.beforeStatement = statements::add;
		return statements;
	}

	/** Returns the timeouts of the statements that have had one, and contain a text. */
	public List<Integer> timeoutSecondsOf(String text) {
		return this.timeouts.keySet().stream().filter((sql) -> sql.contains(text)).map(this.timeouts::get).toList();
	}

	/** Runs work, and returns what it has sent to the database. */
	public List<Step> stepsOf(Runnable work) {
		this.steps.clear();
		work.run();
		return List.copyOf(this.steps);
	}

	/** Returns once the work waits for a row's lock, and fails if it ends instead. */
	public void startBlocked(Runnable work) {
		this.blocked = OtherThread.start(work);
		OtherThread.waitUntil(() -> this.blocked.isDone() || hasBlockedSession());
		assertThat(this.blocked).as("work that has to wait for a lock").isNotDone();
	}

	private boolean hasBlockedSession() {
		return this.admin.queryForObject("select count(blocker_id) > 0 from information_schema.sessions",
				Boolean.class);
	}

	/** Waits until the work of {@link #startBlocked} has ended without an exception. */
	public void finishBlocked() {
		assertThat(this.blocked).succeedsWithin(OtherThread.TIMEOUT);
	}

	/** Leads new connections to another server. The former one becomes read-only. */
	public void failOver() {
		setReadOnly(true);
		this.server = new Server(this.server.id() + 1, new AtomicBoolean());
	}

	/** Sets what the server says about itself. It accepts writes all the same. */
	public void setReadOnly(boolean readOnly) {
		this.server.readOnly().set(readOnly);
	}

	public void setBinlogFormat(String format) {
		this.binlogFormat = format;
	}

	/** Makes a table look as if a restore had created it anew. */
	public void recreate(String table) {
		this.admin.execute("comment on table " + table + " is '" + UUID.randomUUID() + "'");
	}

	@Override
	public Connection getConnection() throws SQLException {
		Connection connection = this.h2.getConnection();
		Server server = this.server;
		return proxy(Connection.class, (proxy, method, arguments) -> switch (method.getName()) {
			case "equals" -> proxy == arguments[0];
			case "getMetaData" -> withProductName(connection.getMetaData());
			case "createStatement" -> translating(connection.createStatement(), server);
			case "prepareStatement" -> prepare(connection, (String) arguments[0], server);
			case "commit" -> perform(Step.COMMIT, connection, method, arguments);
			default -> invoke(connection, method, arguments);
		});
	}

	@Override
	public Connection getConnection(String username, String password) throws SQLException {
		return getConnection();
	}

	private DatabaseMetaData withProductName(DatabaseMetaData metaData) {
		String name = switch (this.dialect) {
			case POSTGRESQL -> "PostgreSQL";
			case MYSQL -> "MySQL";
			case H2, OTHER -> this.dialect.name();
		};
		return proxy(DatabaseMetaData.class, (proxy, method, arguments) -> switch (method.getName()) {
			case "getDatabaseProductName" -> name;
			default -> invoke(metaData, method, arguments);
		});
	}

	private Statement translating(Statement statement, Server server) {
		return proxy(Statement.class, (proxy, method, arguments) -> switch (method.getName()) {
			case "execute", "executeQuery", "executeUpdate" ->
				invoke(statement, method, new Object[] { receive((String) arguments[0], server) });
			default -> invoke(statement, method, arguments);
		});
	}

	private PreparedStatement prepare(Connection connection, String sql, Server server) throws Exception {
		PreparedStatement statement = prepareOnH2(connection, receive(sql, server));
		Step step = sql.startsWith("select") ? Step.READ : Step.WRITE;
		return proxy(PreparedStatement.class, (proxy, method, arguments) -> switch (method.getName()) {
			case "execute", "executeQuery", "executeUpdate", "executeBatch" ->
				perform(step, statement, method, arguments);
			// H2 would keep a timeout for all later statements of the connection.
			case "setQueryTimeout" -> this.timeouts.put(sql, (Integer) arguments[0]);
			// sm skips the result of its planner settings, which H2 does not get.
			case "getMoreResults" -> true;
			default -> invoke(statement, method, arguments);
		});
	}

	/**
	 * Fails the test if H2 cannot parse a statement. sm would take that error for a
	 * rejected row, and might retry in another way that hides it.
	 */
	private static PreparedStatement prepareOnH2(Connection connection, String sql) throws SQLException {
		try {
			return connection.prepareStatement(sql);
		}
		catch (SQLException ex) {
			if (ex.getErrorCode() == ErrorCode.SYNTAX_ERROR_1 || ex.getErrorCode() == ErrorCode.SYNTAX_ERROR_2) {
				throw new AssertionError("H2Translation lacks a clause", ex);
			}
			throw ex;
		}
	}

	/** Shows a statement to the test, and returns what H2 is to run for it. */
	private String receive(String sql, Server server) throws Exception {
		this.beforeStatement.acceptWithException(sql);
		if (this.dialect.serverId() == null) {
			return sql;
		}
		return H2Translation.of(this.dialect,
				sql.replace(this.dialect.serverId(), Integer.toString(server.id()))
					.replace(this.dialect.exactServerId(), Integer.toString(server.id()))
					.replace("@@binlog_format", "'" + this.binlogFormat + "'")
					.replace("pg_is_in_recovery()", server.readOnly().toString())
					.replace("concat(@@global.read_only)", server.readOnly().get() ? "'ON'" : "'OFF'"));
	}

	private Object perform(Step step, Object target, Method method, Object[] arguments) throws Throwable {
		this.steps.add(step);
		runIfPresent(this.before.remove(step));
		Object result = invoke(target, method, arguments);
		runIfPresent(this.after.remove(step));
		return result;
	}

	private static void runIfPresent(Action action) throws SQLException {
		if (action != null) {
			action.run();
		}
	}

	static Object invoke(Object target, Method method, Object[] arguments) throws Throwable {
		try {
			return method.invoke(target, arguments);
		}
		catch (InvocationTargetException ex) {
			throw ex.getCause();
		}
	}

	static <T> T proxy(Class<T> type, InvocationHandler handler) {
		return type.cast(Proxy.newProxyInstance(TestDatabase.class.getClassLoader(), new Class<?>[] { type }, handler));
	}

	@Override
	public void close() throws SQLException {
		this.pool.close();
		try (Connection connection = this.h2.getConnection()) {
			connection.createStatement().execute("shutdown");
		}
	}

	/** A round trip to the database: a prepared statement, or a commit. */
	public enum Step {

		READ, WRITE, COMMIT

	}

	@FunctionalInterface
	public interface Action {

		void run() throws SQLException;

	}

	private record Server(int id, AtomicBoolean readOnly) {
	}

}
