package dev.sm.internal.coordination.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;

import javax.sql.DataSource;

import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.Entry;
import dev.sm.coordination.Transaction;
import dev.sm.coordination.WatchEvent;
import dev.sm.internal.coordination.Change;
import dev.sm.internal.coordination.FixedDeadline;
import dev.sm.internal.coordination.polling.PollingBackend.SessionState;
import dev.sm.internal.jdbc.Dialect;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static dev.sm.internal.coordination.FixedDeadline.DISTANT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/** The store's statements on H2, where one key is bound to a session. Nothing polls. */
class JdbcBackendTests {

	private static final Duration TTL = Duration.ofSeconds(10);

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";LOCK_TIMEOUT=" + TIMEOUT.toMillis();

	/** The database exists for as long as this connection is open. */
	private final SingleConnectionDataSource connection = new SingleConnectionDataSource(this.url, true);

	private final JdbcTemplate otherInstance = new JdbcTemplate(this.connection);

	private final AtomicBoolean loseNextCommitAnswer = new AtomicBoolean();

	private final JdbcBackend backend = new JdbcBackend(
			new JdbcCoordinationStore.Settings(dataSource(), "sm_", true, TIMEOUT, null));

	@BeforeEach
	void bindKey() throws SQLException {
		this.connection.initConnection();
		this.backend.openSession("session", TTL, DISTANT);
		this.backend.commit(Transaction.builder().put("/k", "v", "session").build(), DISTANT);
	}

	@AfterEach
	void close() {
		this.backend.close();
		this.connection.destroy();
	}

	@Test
	void othersReadTheTimeToLiveThatTheHolderAskedFor() {
		assertThat(session().ttl()).isEqualTo(TTL);
	}

	@Test
	void expiryRemovesOneSessionAndItsKeys() {
		SessionState seen = session();
		this.backend.openSession("other", TTL, DISTANT);
		this.backend.expireSession(seen, DISTANT);
		assertThat(key()).isNull();
		assertThat(this.backend.renewSession("session", DISTANT)).isFalse();
		assertThat(this.backend.renewSession("other", DISTANT)).isTrue();
	}

	@Test
	void watchesSeeTheKeysOfAnExpiredSessionGo() {
		long before = key().revision();
		this.backend.expireSession(session(), DISTANT);
		assertThat(this.backend.changesAfter(before, DISTANT).changes()).flatExtracting(Change::events)
			.containsExactly(new WatchEvent("/k", before + 1, null));
		assertThat(this.backend.list("/k", DISTANT).revision()).isEqualTo(before + 1);
	}

	@Test
	void sessionThatWasRenewedSinceItWasReadDoesNotExpire() {
		SessionState seen = session();
		this.backend.renewSession("session", DISTANT);
		this.backend.expireSession(seen, DISTANT);
		assertThat(key()).isNotNull();
	}

	/** The restart may have lost a renewal that the holder relies on. */
	@Test
	void sessionThatWasReadBeforeARestartDoesNotExpire() {
		SessionState seen = session();
		restartServer();
		this.backend.expireSession(seen, DISTANT);
		assertThat(key()).isNotNull();
	}

	@Test
	void sessionThatWasReadAfterARestartNeedsNoSecondTimeToLive() {
		restartServer();
		this.backend.expireSession(session(), DISTANT);
		assertThat(key()).isNull();
	}

	@Test
	void revisionsGoOnGrowingAfterTheRowOfTheStoreWasDeleted() {
		long before = key().revision();
		this.otherInstance.execute("delete from sm_key; delete from sm_store");
		assertThat(this.backend.commit(replacing(0), DISTANT).revision()).isGreaterThan(before);
	}

	@Test
	void commitComparesOnlyAfterAConcurrentOneHasEnded() {
		Transaction transaction = replacing(key().revision());
		this.otherInstance.execute("begin");
		this.otherInstance.update("update sm_store set revision = revision + 1");
		this.otherInstance.update("update sm_key set revision = revision + 1");
		FutureTask<Boolean> applied = new FutureTask<>(() -> this.backend.commit(transaction, DISTANT).applied());
		new Thread(applied).start();
		await().until(() -> applied.isDone() || isAnySessionBlocked());
		this.otherInstance.execute("commit");
		assertThat(applied).succeedsWithin(TIMEOUT).isEqualTo(false);
	}

	/** H2 cannot run this statement, and only the tests with a server show its effect. */
	@Test
	void postgreSqlIsAskedForAnExclusiveLockAndADurableCommit() {
		assertThat(StoreSql.lock(Dialect.POSTGRESQL)).contains("'synchronous_commit', 'on'").endsWith("for update");
	}

	@Test
	void transactionThatHasMissedItsDeadlineIsRolledBack() {
		Entry before = key();
		FixedDeadline passed = new FixedDeadline(Duration.ofMillis(-1), false);
		assertThatExceptionOfType(CoordinationException.class)
			.isThrownBy(() -> this.backend.commit(replacing(before.revision()), passed));
		assertThat(key()).isEqualTo(before);
	}

	@Test
	void cleanupRemovesTheRowsOfKeysThatWereDeletedLongAgoAndKeepsOldKeys() {
		this.backend.commit(Transaction.builder().put("/deleted", "v").build(), DISTANT);
		this.backend.commit(Transaction.builder().delete("/deleted").build(), DISTANT);
		// A cleanup runs at round revisions.
		long round = 1_000_000;
		this.otherInstance.update("update sm_store set revision = ?", (key().revision() / round + 2) * round - 1);
		this.backend.commit(Transaction.builder().put("/new", "v").build(), DISTANT);
		assertThat(this.otherInstance.queryForObject("select count(*) from sm_key", Integer.class)).isEqualTo(2);
		assertThat(key()).isNotNull();
	}

	/**
	 * A second try would fail its own compare, and report an applied write as refused.
	 */
	@Test
	void commitWhoseAnswerIsLostIsNotRepeated() {
		Transaction transaction = replacing(key().revision());
		this.loseNextCommitAnswer.set(true);
		assertThatExceptionOfType(CoordinationException.class)
			.isThrownBy(() -> this.backend.commit(transaction, new FixedDeadline(TIMEOUT, true)));
		assertThat(key().value()).isEqualTo("new");
	}

	private DataSource dataSource() {
		return new DriverManagerDataSource(this.url) {

			@Override
			public Connection getConnection() throws SQLException {
				return losingAnswers(super.getConnection());
			}

		};
	}

	private Connection losingAnswers(Connection connection) {
		ProxyFactory proxy = new ProxyFactory(connection);
		proxy.addAdvice((MethodInterceptor) (call) -> {
			Object result = call.proceed();
			if (call.getMethod().getName().equals("commit") && this.loseNextCommitAnswer.getAndSet(false)) {
				throw new SQLException("connection reset");
			}
			return result;
		});
		return (Connection) proxy.getProxy();
	}

	private boolean isAnySessionBlocked() {
		return new JdbcTemplate(new DriverManagerDataSource(this.url))
			.queryForObject("select count(blocker_id) > 0 from information_schema.sessions", Boolean.class);
	}

	private void restartServer() {
		this.otherInstance.update("update sm_start set id = random_uuid()");
	}

	private static Transaction replacing(long revision) {
		return Transaction.builder().ifUnchanged("/k", revision).put("/k", "new").build();
	}

	private SessionState session() {
		return this.backend.sessions(DISTANT).get(0);
	}

	private Entry key() {
		return this.backend.get("/k", DISTANT);
	}

}
