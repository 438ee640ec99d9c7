package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.coordination.Transaction;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.fixture.TcpProxyFixture;
import dev.sm.internal.concurrent.EventLoop;
import dev.sm.internal.coordination.session.MembershipStatus;
import dev.sm.internal.coordination.session.SessionDriver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** A session with the default TTL, on connections that answer late or never. */
@Tag("full")
class JdbcLatencyTests {

	private static final Duration TTL = Duration.ofSeconds(10);

	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private final Deque<AutoCloseable> resources = new ArrayDeque<>();

	private final List<Connection> connections = new CopyOnWriteArrayList<>();

	private DatabaseServerFixture server;

	private TcpProxyFixture network;

	private JdbcCoordinationStore store;

	private SessionDriver driver;

	private String session;

	@AfterEach
	void close() throws Exception {
		for (AutoCloseable resource : this.resources) {
			resource.close();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "postgresql", "mariadb" })
	void slowDatabaseKeepsSessionAndConnectionsWhileCommitsWaitForTheLock(String kind) throws SQLException {
		openSession(kind);
		JdbcTemplate otherInstance = connect();
		otherInstance.execute("begin");
		otherInstance.execute("select id from latency_store for update");
		this.network.delay(Duration.ofMillis(900));
		for (int i = 0; i < 4; i++) {
			this.store.commit(Transaction.builder().put("/a", "v").build());
			this.store.commit(Transaction.builder().put("/b", "v").build());
			awaitRenewal();
		}
		for (Connection connection : this.connections) {
			assertThat(connection.isClosed()).as("a connection was dropped").isFalse();
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "postgresql", "mariadb" })
	void sessionOutlivesConnectionsThatFallSilent(String kind) {
		openSession(kind);
		this.network.hold();
		awaitRenewal();
		awaitRenewal();
		assertThat(this.store.commit(Transaction.builder().put("/a", "v").build())).succeedsWithin(TIMEOUT);
	}

	private void openSession(String kind) {
		this.server = kind.equals("postgresql") ? DatabaseServerFixture.postgreSql() : DatabaseServerFixture.mariaDb();
		this.network = closing(TcpProxyFixture.start(this.server.port()));
		this.store = closing(new JdbcCoordinationStore(
				new JdbcCoordinationStore.Settings(applicationPool(), "latency_", true, TTL.dividedBy(4), null)));
		this.driver = new SessionDriver(this.store, TTL, closing(new EventLoop("test-loop")));
		this.resources.push(this.driver::stop);
		this.driver.start();
		this.session = await().atMost(TIMEOUT).until(() -> this.driver.status().sessionId(), (id) -> id != null);
		awaitRenewal();
	}

	private HikariDataSource applicationPool() {
		String url = this.server.url().replace(":" + this.server.port(), ":" + this.network.port());
		HikariDataSource pool = closing(new HikariDataSource());
		pool.setMaximumPoolSize(1);
		pool.setDataSource(new DriverManagerDataSource(url, this.server.username(), this.server.password()) {
			@Override
			public Connection getConnection() throws SQLException {
				Connection connection = super.getConnection();
				JdbcLatencyTests.this.connections.add(connection);
				return connection;
			}
		});
		return pool;
	}

	/** Waits until the database confirms a renewal, and fails if the session ends. */
	private void awaitRenewal() {
		long start = System.nanoTime();
		await().atMost(TIMEOUT).until(() -> {
			Duration waited = Duration.ofNanos(System.nanoTime() - start);
			MembershipStatus status = this.driver.status();
			assertThat(status.sessionId()).as("the session in %s", status).isEqualTo(this.session);
			return status.silence().compareTo(waited) < 0;
		});
	}

	private JdbcTemplate connect() {
		return new JdbcTemplate(new SingleConnectionDataSource(closing(this.server.connect()), true));
	}

	private <T extends AutoCloseable> T closing(T resource) {
		this.resources.push(resource);
		return resource;
	}

}
