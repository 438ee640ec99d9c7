package dev.sm.internal.message;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

import org.springframework.aop.support.AopUtils;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.function.ThrowingConsumer;

/** An H2 database in memory, whose statements a test can watch and fail. */
class InterceptedDatabase extends AbstractDataSource implements AutoCloseable {

	private final String url = "jdbc:h2:mem:" + UUID.randomUUID();

	/** Sees only what has committed, joins no transaction, and is not intercepted. */
	final JdbcTemplate direct = new JdbcTemplate(new DriverManagerDataSource(this.url));

	/** Gets the SQL of each statement before it runs, and throws to fail it. */
	volatile ThrowingConsumer<String> beforeStatement;

	InterceptedDatabase() {
		acceptAll();
		this.direct.execute("set db_close_delay -1");
	}

	final void acceptAll() {
		this.beforeStatement = (sql) -> {
		};
	}

	/** Returns a list that gets the SQL of each further statement. */
	List<String> recordStatements() {
		List<String> statements = new ArrayList<>();
		this.beforeStatement = statements::add;
		return statements;
	}

	/** Fails each statement that begins with one of some verbs. */
	void refuse(String... verbs) {
		this.beforeStatement = (sql) -> {
			if (Stream.of(verbs).anyMatch(sql::startsWith)) {
				throw new SQLException("the disk is full\nin the row of a customer", "53100");
			}
		};
	}

	/** Runs an action once, before the next statement that contains a text. */
	void beforeNext(String text, ThrowingConsumer<String> action) {
		this.beforeStatement = (sql) -> {
			if (sql.contains(text)) {
				acceptAll();
				action.acceptWithException(sql);
			}
		};
	}

	@Override
	public Connection getConnection() throws SQLException {
		Connection connection = connect();
		return proxy(Connection.class, (proxy, method, arguments) -> {
			if (method.getName().equals("prepareStatement")) {
				this.beforeStatement.acceptWithException((String) arguments[0]);
			}
			return AopUtils.invokeJoinpointUsingReflection(connection, method, arguments);
		});
	}

	@Override
	public Connection getConnection(String user, String password) throws SQLException {
		return getConnection();
	}

	Connection connect() throws SQLException {
		return DriverManager.getConnection(this.url);
	}

	static <T> T proxy(Class<T> type, InvocationHandler handler) {
		return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] { type }, handler));
	}

	@Override
	public void close() {
		this.direct.execute("set db_close_delay 0");
	}

}
