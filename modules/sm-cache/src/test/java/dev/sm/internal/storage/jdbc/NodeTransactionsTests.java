package dev.sm.internal.storage.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.Fence;
import dev.sm.storage.FencedOffException;
import dev.sm.storage.KeyValue;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeCommand.Increment;
import dev.sm.storage.NodeCommand.PutIfAbsent;
import dev.sm.storage.NodeCommand.RaiseFence;
import dev.sm.storage.NodeCommand.Replace;
import dev.sm.storage.NodeConfig;
import dev.sm.storage.NodeUnavailableException;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static dev.sm.internal.storage.TestCommands.putOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.awaitility.Awaitility.await;

/**
 * Commands and sweeps that meet another client's transaction, or cannot commit, on H2.
 */
class NodeTransactionsTests {

	private static final Duration TIMEOUT = Duration.ofSeconds(20);

	private static final byte[] KEY = Utf8.bytes("k");

	private static final Increment INCREMENT = new Increment(KEY, 1, null, null);

	private final String url = "jdbc:h2:mem:" + UUID.randomUUID();

	private final AtomicBoolean loseResponseToCommit = new AtomicBoolean();

	private final JdbcConnections connections = new JdbcConnections("n1", new LossyDataSource(this.url), NodeDriver.H2,
			TIMEOUT, 3, new Schema("sm_", true));

	private final JdbcNode node = new JdbcNode(new NodeConfig("n1", this.url, null, null, TIMEOUT, null, null, TIMEOUT),
			this.connections, true, 2);

	private final ExpiredRowSweeper sweeper = new ExpiredRowSweeper("n1", this.connections);

	private final SingleConnectionDataSource otherConnection = new SingleConnectionDataSource(this.url, true);

	private final JdbcTemplate other = new JdbcTemplate(this.otherConnection);

	private byte[] lease;

	@BeforeEach
	void storeOne() {
		this.otherConnection.setAutoCommit(false);
		run(putOf(KEY, Utf8.bytes("1")));
		this.lease = this.other.queryForObject("select id from sm_writer_lease", byte[].class);
	}

	@AfterEach
	void close() {
		this.otherConnection.destroy();
		this.node.close();
	}

	@Test
	void sweepSparesAnExpiredKeyThatIsBeingRewritten() {
		expire();
		beginWrite("5");
		behindTheOther(CompletableFuture.runAsync(() -> this.sweeper.run(this.lease)));
		assertThat(value()).isEqualTo("5");
	}

	@Test
	void sweepRemovesOnlyTheLeasesOfOthersThatWereUnusedForADay() {
		this.other.update("update sm_writer_lease set seen_at = 0");
		byte[] recent = insertLease("recent", Duration.ofHours(23));
		insertLease("abandoned", Duration.ofHours(25));
		this.other.execute("commit");
		this.sweeper.run(this.lease);
		assertThat(this.other.queryForList("select id from sm_writer_lease", byte[].class))
			.containsExactlyInAnyOrder(this.lease, recent);
	}

	@Test
	void incrementAddsToAValueThatIsBeingWritten() {
		beginWrite("5");
		assertThat(behindTheOther(this.node.execute(INCREMENT))).isEqualTo(6);
	}

	@Test
	void putIfAbsentSparesAnExpiredKeyThatIsBeingRewritten() {
		expire();
		beginWrite("5");
		behindTheOther(this.node.execute(new PutIfAbsent(new KeyValue(KEY, Utf8.bytes("2")), null, null)));
		assertThat(value()).isEqualTo("5");
	}

	@Test
	void replaceSparesAValueThatIsBeingWritten() {
		beginWrite("5");
		behindTheOther(this.node.execute(new Replace(KEY, Utf8.bytes("1"), Utf8.bytes("2"), null, null)));
		assertThat(value()).isEqualTo("5");
	}

	@ParameterizedTest
	@ValueSource(longs = { 1, 2 })
	void writeIsFencedOffByAHigherEpochThatIsBeingStored(long epoch) {
		run(new RaiseFence(new Fence("orders", 1)));
		this.other.update("update sm_fence set epoch = 3");
		Increment stale = new Increment(KEY, 1, null, new Fence("orders", epoch));
		assertThatExceptionOfType(FencedOffException.class).isThrownBy(() -> behindTheOther(this.node.execute(stale)));
		assertThat(value()).isEqualTo("1");
		assertThat(this.other.queryForObject("select epoch from sm_fence", Long.class)).isEqualTo(3);
	}

	@Test
	void readDoesNotOvertakeAWriteThatWaits() {
		beginWrite("5");
		this.node.execute(INCREMENT);
		assertThat(behindTheOther(this.node.execute(NodeCommand.Get.of(KEY)))).map(Utf8::text).containsExactly("6");
	}

	@Test
	void writeWhoseCallerHasGivenUpIsNotCommitted() throws SQLException {
		JdbcCall<Long> call = new JdbcCall<>(INCREMENT);
		call.cancel(false);
		try (Connection connection = this.connections.borrow()) {
			new JdbcCommands("n1").execute(this.connections.session(connection), this.lease, call);
		}
		assertThat(value()).isEqualTo("1");
	}

	@Test
	void incrementWhoseCommitIsInDoubtIsNotRepeated() {
		this.loseResponseToCommit.set(true);
		assertThatExceptionOfType(NodeUnavailableException.class).isThrownBy(() -> run(INCREMENT));
		assertThat(value()).isEqualTo("2");
	}

	private void expire() {
		this.other.update("update sm_entry set expires_at = 1");
		this.other.execute("commit");
	}

	private void beginWrite(String value) {
		this.other.update("update sm_entry set entry_value = ?, expires_at = null", (Object) Utf8.bytes(value));
	}

	private byte[] insertLease(String holder, Duration unused) {
		byte[] id = Arrays.copyOf(Utf8.bytes(holder), this.lease.length);
		this.other.update("insert into sm_writer_lease (id, holder, seen_at) values (?, ?, ?)", id, Utf8.bytes(holder),
				Instant.now().minus(unused).toEpochMilli());
		return id;
	}

	/**
	 * Commits the other transaction once the work waits for it, and returns the result.
	 */
	private <R> R behindTheOther(CompletionStage<R> work) {
		CompletableFuture<R> result = work.toCompletableFuture();
		await().until(() -> result.isDone() || isASessionBlocked());
		assertThat(result).isNotDone();
		this.other.execute("commit");
		return Futures.join(result);
	}

	private boolean isASessionBlocked() {
		return this.other.queryForObject("select count(blocker_id) from information_schema.sessions", Long.class) > 0;
	}

	private String value() {
		byte[] value = run(NodeCommand.Get.of(KEY)).get(0);
		return (value != null) ? Utf8.text(value) : null;
	}

	private <R> R run(NodeCommand<R> command) {
		return Futures.join(this.node.execute(command));
	}

	private final class LossyDataSource extends DriverManagerDataSource {

		private LossyDataSource(String url) {
			super(url);
		}

		@Override
		public Connection getConnection() throws SQLException {
			ProxyFactory proxy = new ProxyFactory(super.getConnection());
			proxy.addAdvice((MethodInterceptor) (invocation) -> {
				Object result = invocation.proceed();
				if (invocation.getMethod().getName().equals("commit")
						&& NodeTransactionsTests.this.loseResponseToCommit.getAndSet(false)) {
					throw new SQLRecoverableException("the connection was lost");
				}
				return result;
			});
			return (Connection) proxy.getProxy();
		}

	}

}
