package dev.sm.internal.coordination.jdbc;

import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import dev.sm.coordination.CommitResult;
import dev.sm.coordination.Session;
import dev.sm.coordination.StoreAccessException;
import dev.sm.coordination.Transaction;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.fixture.TcpProxyFixture;
import dev.sm.internal.coordination.polling.PollingBackend.Deadline;
import dev.sm.internal.jdbc.Dialect;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.IsolationLevelDataSourceRouter;
import org.springframework.jdbc.support.JdbcUtils;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

/**
 * How the store gets its connections, and when it gives them up.
 */
class JdbcConnectionTests {

	private static final Duration TIMEOUT = Duration.ofMillis(500);

	private static final Duration LONG = Duration.ofSeconds(20);

	private static final String PREFIX = "link_";

	private String h2 = "jdbc:h2:mem:" + UUID.randomUUID();

	private final Deque<AutoCloseable> resources = new ArrayDeque<>();

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable resource : this.resources) {
			resource.close();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "hikari", "provider" })
	void newConnectionHasTheRotatedPasswordAndNeedsNoneOfThePool(String kind) throws SQLException {
		JdbcTemplate admin = admin();
		admin.execute("create user app password 'first' admin; create schema shop");
		HikariDataSource hikari = closing(JdbcStoreContract.pool(this.h2, "app", "first"));
		hikari.setMaximumPoolSize(1);
		hikari.setAutoCommit(false);
		hikari.setSchema("SHOP");
		String[] password = { "first" };
		if (kind.equals("provider")) {
			hikari.setCredentialsProvider(() -> Credentials.of("app", password[0]));
		}
		Connection only = hikari.getConnection();
		this.resources.push(() -> JdbcUtils.closeConnection(only));
		int loginTimeout = DriverManager.getLoginTimeout();
		Session session = session(
				store(new TransactionAwareDataSourceProxy(new LazyConnectionDataSourceProxy(hikari)), LONG));
		admin.execute("alter user app set password 'second'");
		switch (kind) {
			case "hikari" -> hikari.getHikariConfigMXBean().setPassword("second");
			default -> password[0] = "second";
		}
		admin.execute("select abort_session(session_id) from information_schema.sessions where user_name = 'APP'");
		join(session.renew());
		assertThat(admin.queryForObject("select renewals from shop.link_session", Long.class)).isPositive();
		assertThat(DriverManager.getLoginTimeout()).isEqualTo(loginTimeout);
	}

	@Test
	void answerThatTimesOutCostsNoOtherConnection() throws Exception {
		admin();
		AtomicBoolean busy = new AtomicBoolean();
		HikariDataSource pool = closing(new HikariDataSource());
		pool.setDataSource(new DriverManagerDataSource(this.h2, "sa", "") {
			@Override
			public Connection getConnection() throws SQLException {
				if (busy.get()) {
					throw new SQLException("too busy for a login", "08001");
				}
				return super.getConnection();
			}
		});
		JdbcRequests requests = closing(
				new JdbcRequests(new JdbcCoordinationStore.Settings(pool, PREFIX, true, LONG, null)));
		Deadline deadline = new Deadline() {
			@Override
			public Duration left() {
				return LONG;
			}

			@Override
			public boolean backOff() {
				return !busy.get();
			}
		};
		// one inside the other, so that the pool has two connections
		requests.statement(deadline, (outer) -> requests.statement(deadline, Tables::dialect));
		busy.set(true);
		assertThatException().isThrownBy(() -> requests.statement(deadline, (tables) -> {
			throw new DataAccessResourceFailureException("slow",
					new SQLException("I/O error", "08006", new SocketTimeoutException()));
		}));
		assertThat(requests.statement(deadline, Tables::dialect)).isEqualTo(Dialect.H2);
	}

	// https://github.com/ujeenet/rustango/issues/1224
	@Test
	void borrowedConnectionThatATenantHasLeftInItsSchemaIsNoNewStore() {
		JdbcTemplate admin = admin();
		admin.execute("create user app password 'secret' admin; create schema tenant");
		AtomicReference<String> schema = new AtomicReference<>("PUBLIC");
		JdbcCoordinationStore store = store(new DriverManagerDataSource(this.h2, "app", "secret") {
			@Override
			public Connection getConnection() throws SQLException {
				Connection connection = super.getConnection();
				connection.setSchema(schema.get());
				return connection;
			}
		}, TIMEOUT);
		eventually(() -> put(store));
		schema.set("TENANT");
		admin.execute("select abort_session(session_id) from information_schema.sessions where user_name = 'APP'");
		eventually().untilAsserted(() -> missesItsTables(store));
		schema.set("PUBLIC");
		eventually(() -> put(store));
	}

	// https://github.com/riverqueue/river/issues/891
	@Test
	void ownConnectionThatLeadsToAnotherSchemaIsNoNewStore() {
		JdbcTemplate admin = admin();
		admin.execute("create user app password 'secret' admin; create schema shop;"
				+ " create table path (name varchar) as select 'SHOP'");
		HikariDataSource pool = closing(JdbcStoreContract.pool(this.h2, "app", "secret"));
		pool.setConnectionInitSql("execute immediate 'set schema ' || (select name from public.path)");
		JdbcCoordinationStore store = store(pool, TIMEOUT);
		eventually(() -> put(store));
		admin.execute("update path set name = 'PUBLIC'");
		admin.execute("select abort_session(session_id) from information_schema.sessions where user_name = 'APP'");
		eventually().untilAsserted(() -> missesItsTables(store));
		admin.execute("update path set name = 'SHOP'");
		eventually(() -> put(store));
	}

	@Test
	void requestThatMissesTheTablesJustBeforeAnotherCreatesThemIsNotRefused() {
		admin();
		Deadline deadline = new Deadline() {
			@Override
			public Duration left() {
				return LONG;
			}

			@Override
			public boolean backOff() {
				return false;
			}
		};
		AtomicReference<Runnable> overtake = new AtomicReference<>();
		DataSource dataSource = new DriverManagerDataSource(this.h2, "sa", "") {
			@Override
			public Connection getConnection() throws SQLException {
				Connection connection = super.getConnection();
				Runnable other = overtake.getAndSet(null);
				return (other == null) ? connection : afterFailure(connection, other);
			}
		};
		JdbcBackend backend = closing(
				new JdbcBackend(new JdbcCoordinationStore.Settings(dataSource, PREFIX, true, LONG, null)));
		overtake.set(() -> backend.openSession("other", LONG, deadline));
		assertThat(backend.sessions(deadline)).hasSize(1);
	}

	private static Connection afterFailure(Connection connection, Runnable action) {
		ProxyFactory proxy = new ProxyFactory(Connection.class,
				(org.aopalliance.intercept.MethodInterceptor) (call) -> {
					try {
						return call.proceed();
					}
					catch (SQLException ex) {
						action.run();
						throw ex;
					}
				});
		proxy.setTarget(connection);
		return (Connection) proxy.getProxy();
	}

	// https://github.com/zalando-nakadi/nakadi-producer-spring-boot-starter/issues/101
	@Test
	void missingRightToDeleteIsRefusedBeforeASessionHasToEnd() {
		JdbcTemplate admin = admin();
		join(put(store(new DriverManagerDataSource(this.h2, "sa", ""), LONG)));
		admin.execute("create user app password 'secret'; grant select, insert, update on schema public to app");
		JdbcCoordinationStore store = store(new DriverManagerDataSource(this.h2, "app", "secret"), LONG);
		assertThatException().isThrownBy(() -> session(store))
			.withCauseInstanceOf(StoreAccessException.class)
			.havingRootCause()
			.hasFieldOrPropertyWithValue("SQLState", "90096"); // not enough rights
	}

	// https://github.com/flyway/flyway/issues/2436
	// https://github.com/lukas-krecan/ShedLock/pull/56
	@Test
	void emptyTablesAreEnoughEvenInOracleMode() {
		this.h2 += ";MODE=Oracle";
		JdbcTemplate admin = admin();
		DataSource dataSource = new DriverManagerDataSource(this.h2, "sa", "");
		try (JdbcCoordinationStore first = store(dataSource, LONG)) {
			join(put(first));
		}
		admin.execute("delete from link_store; delete from link_key");
		assertThat(session(closing(
				new JdbcCoordinationStore(new JdbcCoordinationStore.Settings(dataSource, PREFIX, false, LONG, null)))))
			.isNotNull();
	}

	// https://github.com/lukas-krecan/ShedLock/issues/91
	@Tag("full")
	@Test
	void clientInAnotherTimeZoneSeesNoRestart() {
		DatabaseServerFixture server = server("postgresql");
		HikariDataSource abroad = pool(server, server.url());
		abroad.setConnectionInitSql("set time zone 'Pacific/Chatham'");
		long before = join(put(store(pool(server, server.url()), LONG))).revision();
		assertThat(join(put(store(abroad, LONG))).revision()).isLessThan(before + 1_000);
	}

	@Tag("full")
	@Test
	void serverAlsoEndsTheStatementsOfANewConnection() throws SQLException {
		DatabaseServerFixture server = server("postgresql");
		try (JdbcCoordinationStore first = store(pool(server, server.url()), LONG)) {
			join(put(first));
		}
		JdbcTemplate admin = new JdbcTemplate(new SingleConnectionDataSource(closing(server.connect()), true));
		admin.execute("begin; lock table link_store");
		JdbcCoordinationStore store = store(pool(server, server.url()), TIMEOUT);
		eventually().untilAsserted(() -> assertThatException().isThrownBy(() -> join(put(store)))
			.withMessageContaining("statement timeout"));
	}

	@Tag("full")
	@Test
	void serverEndsABlockedReadOnAConnectionThatIsOpenAlready() throws SQLException {
		DatabaseServerFixture server = server("postgresql");
		JdbcCoordinationStore store = store(pool(server, server.url()), Duration.ofMillis(1500));
		eventually(() -> put(store));
		JdbcTemplate admin = new JdbcTemplate(new SingleConnectionDataSource(closing(server.connect()), true));
		admin.execute("begin; lock table link_key");
		assertThatException().isThrownBy(() -> join(store.get("/k")));
		eventually().until(() -> admin.queryForList("select pid from pg_locks where not granted").isEmpty());
	}

	@Tag("full")
	@Test
	void commitSendsTwoRequestsToPostgreSql() {
		DatabaseServerFixture server = server("postgresql");
		AtomicInteger requests = new AtomicInteger();
		JdbcCoordinationStore store = store(
				new DriverManagerDataSource(server.url(), server.username(), server.password()) {
					@Override
					public Connection getConnection() throws SQLException {
						ProxyFactory proxy = new ProxyFactory(Connection.class,
								(org.aopalliance.intercept.MethodInterceptor) (call) -> {
									if (call.getMethod().getName().endsWith("Statement")
											&& Thread.currentThread().getName().startsWith("sm-store-request")) {
										requests.incrementAndGet();
									}
									return call.proceed();
								});
						proxy.setTarget(super.getConnection());
						return (Connection) proxy.getProxy();
					}
				}, LONG);
		String session = session(store).id();
		long revision = join(store.commit(Transaction.builder().put("/old", "v").put("/gone", "v").build())).revision();
		requests.set(0);
		assertThat(join(store.commit(Transaction.builder()
			.ifUnchanged("/old", revision)
			.put("/old", "w")
			.put("/new", "w", session)
			.delete("/gone")
			.build())).applied()).isTrue();
		assertThat(requests).hasValue(2);
	}

	@Test
	void routingWithoutADefaultIsRefusedWithTheProperty() {
		IsolationLevelDataSourceRouter routing = new IsolationLevelDataSourceRouter();
		routing.setTargetDataSources(Map.of("ISOLATION_SERIALIZABLE", new DriverManagerDataSource(this.h2)));
		routing.afterPropertiesSet();
		refused(store(routing, LONG), "Cannot determine target DataSource", "'sm.coordination.jdbc.data-source'");
	}

	// https://github.com/brettwooldridge/HikariCP/issues/191
	@Test
	void unsupportedDatabaseIsRefusedWithTheStoresThatWork() {
		DataSource oracle = new DriverManagerDataSource(this.h2) {
			@Override
			public Connection getConnection() throws SQLException {
				Connection connection = super.getConnection();
				Connection old = answering(Connection.class, connection, "setNetworkTimeout",
						new SQLFeatureNotSupportedException());
				return answering(Connection.class, old, "getMetaData", answering(DatabaseMetaData.class,
						connection.getMetaData(), "getDatabaseProductName", "Oracle"));
			}
		};
		refused(store(oracle, LONG), "Oracle", "PostgreSQL, MariaDB, MySQL", "redis, etcd");
		HikariDataSource pool = closing(new HikariDataSource());
		pool.setDataSource(oracle);
		refused(store(pool, LONG), "Oracle");
	}

	// https://github.com/apache/pulsar-site/pull/649
	@Test
	void loginThatTheDriverCannotMakeIsRefused() {
		HikariDataSource misspelled = closing(new HikariDataSource());
		misspelled.setJdbcUrl("jdbc:postgres://localhost/shop");
		refused(store(misspelled, LONG), "No suitable driver");
		Map.of("Public Key Retrieval is not allowed", new SQLException("Public Key Retrieval is not allowed", "08001"),
				"unknown issuer", new SQLException("link failure", "08S01", new CertificateException("unknown issuer")))
			.forEach((text, failure) -> refused(
					store(answering(DataSource.class, new DriverManagerDataSource(), "getConnection", failure), LONG),
					text));
	}

	private static <T> T answering(Class<T> type, T target, String method, Object answer) {
		ProxyFactory proxy = new ProxyFactory(type, (org.aopalliance.intercept.MethodInterceptor) (call) -> {
			if (!call.getMethod().getName().equals(method)) {
				return call.proceed();
			}
			if (answer instanceof SQLException failure) {
				throw failure;
			}
			if (answer instanceof Runnable action) {
				action.run();
				return null;
			}
			return answer;
		});
		proxy.setTarget(target);
		return type.cast(proxy.getProxy());
	}

	@Test
	void loginsThatHangAreFewAndServeLaterRequests() {
		admin();
		CompletableFuture<Void> gate = new CompletableFuture<>();
		AtomicInteger logins = new AtomicInteger();
		JdbcCoordinationStore store = store(new DriverManagerDataSource(this.h2, "sa", "") {
			@Override
			public Connection getConnection() throws SQLException {
				logins.incrementAndGet();
				gate.join();
				return super.getConnection();
			}
		}, Duration.ofMillis(30));
		for (int i = 0; i < 25; i++) {
			assertThatException().isThrownBy(() -> join(store.get("/k")));
		}
		assertThat(logins).hasValueBetween(1, 4);
		gate.complete(null);
		eventually(() -> store.get("/k"));
	}

	@Tag("full")
	@ParameterizedTest
	@ValueSource(strings = { "postgresql", "mariadb", "mysql" })
	void serverEndsBlockedStatementsAndTheTransactionOfASilentClient(String kind) throws Exception {
		DatabaseServerFixture server = server(kind);
		JdbcCoordinationStore store = store(pool(server, server.url()), Duration.ofMillis(1500));
		eventually(() -> put(store));
		JdbcTemplate admin = new JdbcTemplate(new SingleConnectionDataSource(closing(server.connect()), true));
		admin.execute("begin");
		admin.execute("select id from link_store for update");
		// the server's words: it has ended the statement, and holds no connection for it
		eventually().untilAsserted(() -> assertThatException().isThrownBy(() -> join(put(store)))
			.withMessageMatching(".*(statement timeout|Lock wait timeout|max_statement_time).*"));
		admin.execute("rollback");
		StoreConnection silent = closing(new StoreConnection(server.connect(), PREFIX, TIMEOUT));
		silent.configureSession();
		boolean[] overtaken = new boolean[1];
		assertThatException().isThrownBy(() -> silent.transaction((tables) -> {
			new LockedStore(tables);
			eventually(() -> put(store));
			overtaken[0] = true;
			return tables.update("update sm_store set revision = revision");
		}));
		assertThat(overtaken[0]).isTrue();
	}

	@Tag("full")
	@ParameterizedTest
	@ValueSource(strings = { "mariadb", "mysql" })
	void borrowedConnectionGetsItsSettingsBack(String kind) throws SQLException {
		Connection connection = closing(server(kind).connect());
		JdbcTemplate application = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
		application.execute("set sql_mode = 'ANSI,NO_BACKSLASH_ESCAPES', sql_safe_updates = 1");
		connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
		connection.setAutoCommit(false);
		String settings = "show session variables where variable_name regexp 'timeout|_time$|^sql_|isolation|autocommit'";
		List<Map<String, Object>> before = application.queryForList(settings);
		Semaphore free = new Semaphore(1);
		DataSource pool = new DriverManagerDataSource() {
			@Override
			public Connection getConnection() {
				free.acquireUninterruptibly();
				return answering(Connection.class, connection, "close", (Runnable) free::release);
			}
		};
		try (JdbcCoordinationStore store = store(pool, LONG)) {
			join(put(store));
		}
		free.acquireUninterruptibly();
		assertThat(connection.getNetworkTimeout()).isZero();
		assertThat(application.queryForList(settings)).isEqualTo(before);
	}

	@Tag("full")
	@Test
	void severalKeysAreWrittenAndReadWhileMariaDbLogsStatementsAndLimitsRows() {
		DatabaseServerFixture server = server("mariadb");
		JdbcCoordinationStore store = store(
				new DriverManagerDataSource(
						server.url() + "?sessionVariables=binlog_format=STATEMENT,sql_select_limit=1", "root", ""),
				LONG);
		assertThat(join(store.commit(Transaction.builder().put("/a", "1").put("/a/b", "2").build())).applied())
			.isTrue();
		assertThat(join(store.list("/a")).entries()).hasSize(2);
	}

	// https://github.com/spring-projects/spring-session/issues/637
	@Tag("full")
	@Test
	void tablesAreCreatedWhereTheDefaultRowFormatLimitsKeysTo767Bytes() throws SQLException {
		DatabaseServerFixture server = server("mariadb");
		server.execute("drop table if exists link_key, link_session, link_store");
		JdbcTemplate root = new JdbcTemplate(
				new SingleConnectionDataSource(closing(DriverManager.getConnection(server.url(), "root", "")), true));
		this.resources.push(() -> root.execute("set global innodb_default_row_format = default"));
		root.execute("set global innodb_default_row_format = compact");
		assertThatException()
			.isThrownBy(() -> server.execute("create table plain (k varbinary(1024) primary key) engine = InnoDB"))
			.withStackTraceContaining("767");
		assertThat(join(put(store(pool(server, server.url()), LONG))).applied()).isTrue();
	}

	@Test
	void tableThatOnlyH2HasIsCreatedIfItAloneIsMissing() {
		JdbcTemplate admin = admin();
		HikariDataSource pool = closing(JdbcStoreContract.pool(this.h2, "sa", ""));
		try (JdbcCoordinationStore first = store(pool, LONG)) {
			join(put(first));
		}
		admin.execute("drop table link_start");
		assertThat(join(put(store(pool, LONG))).applied()).isTrue();
	}

	@Tag("full")
	@Test
	void silentConnectionsAreReplaced() {
		DatabaseServerFixture server = server("postgresql");
		TcpProxyFixture proxy = closing(TcpProxyFixture.start(server.port()));
		// a login may be under way when the connections fall silent
		String url = "jdbc:postgresql://127.0.0.1:" + proxy.port() + "/cache?loginTimeout=3";
		JdbcCoordinationStore store = store(pool(server, url), TIMEOUT);
		eventually(() -> put(store));
		proxy.hold();
		eventually(() -> put(store));
		proxy.release();
	}

	@Tag("full")
	@Test
	void connectionsToAReadOnlyServerAreRefusedAndReplaced() {
		DatabaseServerFixture server = server("postgresql");
		session(store(pool(server, server.url()), LONG));
		List<String> options = new CopyOnWriteArrayList<>(List.of("?options=-c%20default_transaction_read_only=on"));
		HikariDataSource pool = closing(new HikariDataSource());
		pool.setMaximumPoolSize(1);
		pool.setDataSource(new DriverManagerDataSource() {
			@Override
			public Connection getConnection() throws SQLException {
				return DriverManager.getConnection(server.url() + String.join("", options), server.username(),
						server.password());
			}
		});
		JdbcCoordinationStore store = store(pool, LONG);
		refused(store, "read-only transaction");
		options.clear();
		eventually(() -> put(store));
	}

	private static DatabaseServerFixture server(String kind) {
		return switch (kind) {
			case "postgresql" -> DatabaseServerFixture.postgreSql();
			case "mariadb" -> DatabaseServerFixture.mariaDb();
			default -> DatabaseServerFixture.mySql();
		};
	}

	private HikariDataSource pool(DatabaseServerFixture server, String url) {
		HikariDataSource pool = closing(JdbcStoreContract.pool(url, server.username(), server.password()));
		pool.setMaximumPoolSize(1);
		pool.setConnectionInitSql("select 1");
		return pool;
	}

	/** Also keeps the database in memory. */
	private JdbcTemplate admin() {
		JdbcTemplate admin = new JdbcTemplate(closing(new SingleConnectionDataSource(this.h2, "sa", "", true)));
		admin.execute("select 1");
		return admin;
	}

	private JdbcCoordinationStore store(DataSource dataSource, Duration timeout) {
		return closing(
				new JdbcCoordinationStore(new JdbcCoordinationStore.Settings(dataSource, PREFIX, true, timeout, null)));
	}

	private <T extends AutoCloseable> T closing(T resource) {
		this.resources.push(resource);
		return resource;
	}

	private static void missesItsTables(JdbcCoordinationStore store) {
		// H2 has three states for a missing table
		assertThatException().isThrownBy(() -> join(put(store)))
			.havingRootCause()
			.isInstanceOfSatisfying(SQLException.class,
					(ex) -> assertThat(ex.getSQLState()).isIn("42S02", "42S03", "42S04"));
	}

	private static void refused(JdbcCoordinationStore store, String... texts) {
		assertThatException().isThrownBy(() -> session(store))
			.havingCause()
			.isInstanceOf(StoreAccessException.class)
			.withMessageContainingAll(texts);
	}

	private static Session session(JdbcCoordinationStore store) {
		return join(store.openSession(Duration.ofMinutes(1)));
	}

	private static CompletionStage<CommitResult> put(JdbcCoordinationStore store) {
		return store.commit(Transaction.builder().put("/k", "v").build());
	}

	private static void eventually(Supplier<CompletionStage<?>> request) {
		eventually().ignoreExceptions().untilAsserted(() -> join(request.get()));
	}

	private static ConditionFactory eventually() {
		return Awaitility.await().atMost(LONG).pollInterval(Duration.ofMillis(20));
	}

	private static <T> T join(CompletionStage<T> stage) {
		return stage.toCompletableFuture().join();
	}

}
