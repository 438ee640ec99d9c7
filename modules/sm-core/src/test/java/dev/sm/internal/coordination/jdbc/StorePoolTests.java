package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;

import org.h2.jdbc.JdbcConnection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.util.function.ThrowingFunction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

class StorePoolTests {

	private final String url = "jdbc:h2:mem:" + UUID.randomUUID();

	private final List<Connection> logins = new CopyOnWriteArrayList<>();

	private volatile int maxLogins = 2;

	private final StorePool pool = new StorePool(this::login, Duration.ofSeconds(2));

	private Connection reserved;

	@BeforeEach
	void openIdleConnections() {
		this.reserved = await().ignoreExceptions().until(() -> renew(true), (connection) -> true);
		await().ignoreExceptions().until(() -> this.pool.request((connection) -> true));
	}

	@AfterEach
	void close() {
		this.pool.close();
	}

	@Test
	void requestsNeverTakeTheConnectionOfRenewals() throws SQLException {
		this.pool.request((first) -> {
			assertThatExceptionOfType(SQLException.class).isThrownBy(() -> this.pool.request((second) -> true));
			assertThat(renew(true)).isSameAs(this.reserved);
			return true;
		});
	}

	@Test
	void connectionThatHasNotFoundItsSessionIsNoLongerReserved() throws SQLException {
		renew(false);
		assertThat(nestRequests(2)).isTrue();
	}

	@Test
	void connectionOfAFailedRenewalIsNoLongerReserved() throws SQLException {
		assertThatExceptionOfType(SQLException.class).isThrownBy(() -> this.pool.renew((connection) -> {
			throw new SQLException("the server is read-only");
		}));
		assertThat(nestRequests(2)).isTrue();
	}

	@Test
	void replacementIncludesTheReservedConnection() {
		this.pool.replaceAll();
		await().until(this.reserved::isClosed);
	}

	/** Only a lower bound is checked, which a slow machine cannot break. */
	@Test
	void requestWaitsForThePreviousOneBeforeItTakesAnotherConnection() throws SQLException {
		renew(false);
		this.pool.request((first) -> {
			long startNanos = System.nanoTime();
			return this.pool.request((second) -> assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
				.isGreaterThanOrEqualTo(Duration.ofMillis(50)));
		});
	}

	@Test
	void busyStoreOpensMoreConnections() {
		this.maxLogins = Integer.MAX_VALUE;
		await().ignoreExceptions().until(() -> nestRequests(3));
		assertThat(openConnections()).isEqualTo(4);
	}

	/** Takes half a minute, until Hikari looks for idle connections. */
	@Test
	@Tag("full")
	void storeThatIsNoLongerBusyClosesAllButTwoConnections() {
		busyStoreOpensMoreConnections();
		await().atMost(Duration.ofSeconds(90)).until(() -> renew(true) == this.reserved && openConnections() == 2);
	}

	/** Runs requests that each need a connection while the previous ones have theirs. */
	private boolean nestRequests(int count) throws SQLException {
		return count == 0 || this.pool.request((connection) -> nestRequests(count - 1));
	}

	/** Returns the driver's connection on which the renewal has run. */
	private Connection renew(boolean sessionFound) throws SQLException {
		AtomicReference<Connection> used = new AtomicReference<>();
		this.pool.renew((connection) -> {
			used.set(connection.unwrap(JdbcConnection.class));
			return sessionFound;
		});
		return used.get();
	}

	private Connection login() throws SQLException {
		if (this.logins.size() >= this.maxLogins) {
			throw new SQLException("too busy for a login", "08001");
		}
		Connection connection = DriverManager.getConnection(this.url);
		this.logins.add(connection);
		return connection;
	}

	private long openConnections() {
		return this.logins.stream().filter(ThrowingFunction.of((Connection each) -> !each.isClosed())::apply).count();
	}

}
