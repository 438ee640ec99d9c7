package dev.sm.internal.coordination.jdbc;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariCredentialsProvider;
import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.pool.HikariPool;
import com.zaxxer.hikari.util.Credentials;
import org.apache.commons.dbcp2.BasicDataSource;
import org.apache.commons.dbcp2.ConnectionFactory;
import org.apache.tomcat.jdbc.pool.DataSourceProxy;
import org.apache.tomcat.jdbc.pool.PooledConnection;
import org.jspecify.annotations.Nullable;

import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Source of connections beside the application's pool. The pool's own connection factory
 * opens each one, with the credentials of that moment, but the pool does not count it. It
 * keeps no setting: each connection asks the application's data source again, which may
 * lead to another pool by then. Thread-safe.
 */
public final class PhysicalConnections extends AbstractDataSource {

	private static final boolean HIKARI = isPresent("com.zaxxer.hikari.HikariDataSource");

	private static final boolean TOMCAT = isPresent("org.apache.tomcat.jdbc.pool.DataSourceProxy");

	private static final boolean DBCP = isPresent("org.apache.commons.dbcp2.BasicDataSource");

	/** The wrappers that are known to select no schema. */
	private static final Set<Class<?>> NEUTRAL = Set.of(LazyConnectionDataSourceProxy.class,
			TransactionAwareDataSourceProxy.class);

	private final DataSource application;

	/** For each place of the pool, the one that the application's wrappers select. */
	private final Map<Place, Place> selected = new ConcurrentHashMap<>();

	private final int timeoutMillis;

	/**
	 * @param timeout how long a connection waits for a response
	 */
	public PhysicalConnections(DataSource application, Duration timeout) {
		this.application = application;
		this.timeoutMillis = (int) timeout.toMillis();
	}

	static boolean isPresent(String type) {
		return ClassUtils.isPresent(type, PhysicalConnections.class.getClassLoader());
	}

	/** Returns the data source below Spring's wrappers. */
	DataSource target() {
		DataSource target = this.application;
		while (target instanceof DelegatingDataSource wrapper && wrapper.getTargetDataSource() != null) {
			target = wrapper.getTargetDataSource();
		}
		return target;
	}

	/** Whether the application's data source leads to a pool whose factory sm can use. */
	public boolean isAvailable() {
		return pool() != null;
	}

	/** Returns the application's pool, or {@code null} if its factory is out of reach. */
	@Nullable Pool pool() {
		DataSource target = target();
		try {
			if (TOMCAT && target instanceof DataSourceProxy tomcat) {
				return new Tomcat(tomcat);
			}
			if (HIKARI && target.isWrapperFor(HikariDataSource.class)) {
				return new Hikari(target.unwrap(HikariDataSource.class));
			}
			if (DBCP && target.isWrapperFor(BasicDataSource.class)) {
				return new Dbcp(target.unwrap(BasicDataSource.class));
			}
		}
		catch (SQLException | UnsupportedOperationException ex) {
			// a wrapper need not tell what it wraps
		}
		return null;
	}

	@Override
	public Connection getConnection() throws SQLException {
		Pool pool = pool();
		if (pool == null) {
			throw new SQLException("the application's DataSource no longer leads to a connection pool");
		}
		return open(pool);
	}

	/** Opens a connection in auto-commit mode. */
	Connection open(Pool pool) throws SQLException {
		Connection connection = pool.connect();
		try {
			// first, because the drivers of other databases may lack what follows
			Database.of(connection.getMetaData().getDatabaseProductName());
			connection.setNetworkTimeout(Runnable::run, this.timeoutMillis);
			connection.setAutoCommit(true);
			pool.initialize(connection);
			if (isWrapped(pool)) {
				followWrappers(connection);
			}
			return connection;
		}
		catch (SQLException | RuntimeException ex) {
			JdbcUtils.closeConnection(connection);
			throw ex;
		}
	}

	private boolean isWrapped(Pool pool) {
		DataSource outer = this.application;
		while (outer instanceof DelegatingDataSource wrapper && NEUTRAL.contains(wrapper.getClass())) {
			outer = wrapper.getTargetDataSource();
		}
		return !pool.pool().equals(outer);
	}

	/** Asks the application only once, because its pool may be used up later. */
	private void followWrappers(Connection connection) throws SQLException {
		Place own = Place.of(connection);
		Place wanted = this.selected.get(own);
		if (wanted == null) {
			Place found = placeOfApplication(own);
			wanted = this.selected.computeIfAbsent(own, (key) -> found);
		}
		initialize(connection, Objects.equals(own.catalog(), wanted.catalog()) ? null : wanted.catalog(),
				Objects.equals(own.schema(), wanted.schema()) ? null : wanted.schema(), List.of());
	}

	private Place placeOfApplication(Place own) throws SQLException {
		try {
			// on a thread without the caller's tenant
			return CompletableFuture.supplyAsync(() -> {
				try (Connection lent = this.application.getConnection()) {
					return Place.of(lent);
				}
				catch (SQLException ex) {
					throw new CompletionException(ex);
				}
			}, ConnectionPool::start).join();
		}
		catch (CompletionException ex) {
			List<SQLException> causes = Failures.causes(ex);
			if (!causes.isEmpty()) {
				throw causes.get(0);
			}
			// the wrapper serves only tenants
			return own;
		}
	}

	@Override
	public Connection getConnection(String username, String password) throws SQLException {
		throw new SQLException("the application's pool has the credentials");
	}

	/** The login timeout is the application's, and mostly that of the whole JVM. */
	@Override
	public void setLoginTimeout(int seconds) {
	}

	/** A Hikari pool that closes waits this long for its thread, and warns otherwise. */
	@Override
	public int getLoginTimeout() {
		return Math.max(1, this.timeoutMillis / 1000);
	}

	private static void initialize(Connection connection, @Nullable String catalog, @Nullable String schema,
			List<String> statements) throws SQLException {
		if (catalog != null) {
			connection.setCatalog(catalog);
		}
		if (schema != null) {
			connection.setSchema(schema);
		}
		for (String sql : statements) {
			try (Statement statement = connection.createStatement()) {
				statement.execute(sql);
			}
		}
	}

	/** Connection pool of the application. */
	interface Pool {

		Object pool();

		Connection connect() throws SQLException;

		/** Selects the schema, and runs the pool's initial statements. */
		void initialize(Connection connection) throws SQLException;

		/** Whether it can lend a connection at once, and the application has others. */
		boolean canLend();

	}

	private record Hikari(HikariDataSource pool) implements Pool {

		@Override
		public Connection connect() throws SQLException {
			if (this.pool.getHikariPoolMXBean() == null) {
				// the pool starts with its first connection
				this.pool.getConnection().close();
			}
			DataSource factory = ((HikariPool) this.pool.getHikariPoolMXBean()).getUnwrappedDataSource();
			HikariCredentialsProvider provider = this.pool.getCredentialsProvider();
			Credentials login = (provider != null) ? provider.getCredentials()
					: Boolean.getBoolean("com.zaxxer.hikari.legacy.supportUserPassDataSourceOverride")
							? Credentials.of(this.pool.getUsername(), this.pool.getPassword())
							: this.pool.getCredentials();
			return (login.getUsername() != null) ? factory.getConnection(login.getUsername(), login.getPassword())
					: factory.getConnection();
		}

		@Override
		public void initialize(Connection connection) throws SQLException {
			PhysicalConnections.initialize(connection, this.pool.getCatalog(), this.pool.getSchema(),
					Stream.ofNullable(this.pool.getConnectionInitSql()).toList());
		}

		@Override
		public boolean canLend() {
			return this.pool.getMaximumPoolSize() > 1 && this.pool.getHikariPoolMXBean() != null
					&& this.pool.getHikariPoolMXBean().getIdleConnections() > 0;
		}

	}

	private record Tomcat(DataSourceProxy pool) implements Pool {

		@Override
		public Connection connect() throws SQLException {
			PooledConnection connection = new PooledConnection(this.pool.getPoolProperties(), this.pool.createPool());
			connection.connect();
			if (Boolean.TRUE.equals(this.pool.getDefaultReadOnly())) {
				connection.getConnection().setReadOnly(false);
			}
			return connection.getConnection();
		}

		@Override
		public void initialize(Connection connection) throws SQLException {
			PhysicalConnections.initialize(connection, this.pool.getDefaultCatalog(), null,
					Stream.ofNullable(this.pool.getInitSQL()).toList());
		}

		@Override
		public boolean canLend() {
			return this.pool.getMaxActive() > 1 && this.pool.getIdle() > 0;
		}

	}

	private record Dbcp(BasicDataSource pool) implements Pool {

		@Override
		public Connection connect() throws SQLException {
			// protected, for subclasses that get their connections in another way
			Method method = Objects
				.requireNonNull(ReflectionUtils.findMethod(BasicDataSource.class, "createConnectionFactory"));
			ReflectionUtils.makeAccessible(method);
			return ((ConnectionFactory) Objects.requireNonNull(ReflectionUtils.invokeMethod(method, this.pool)))
				.createConnection();
		}

		@Override
		public void initialize(Connection connection) throws SQLException {
			PhysicalConnections.initialize(connection, this.pool.getDefaultCatalog(), this.pool.getDefaultSchema(),
					this.pool.getConnectionInitSqls());
		}

		@Override
		public boolean canLend() {
			return this.pool.getMaxTotal() != 1 && this.pool.getNumIdle() > 0;
		}

	}

}
