package dev.sm.internal.storage.jdbc;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

import javax.net.SocketFactory;

import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.concurrent.Futures;
import dev.sm.internal.schema.Schema;
import dev.sm.internal.storage.Utf8;
import dev.sm.storage.NodeCommand;
import dev.sm.storage.NodeStorage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

import static dev.sm.internal.storage.TestCommands.putOf;
import static org.assertj.core.api.Assertions.assertThat;

/** The statements that a node sends to PostgreSQL together. */
@Tag("full")
class PostgreSqlRoundTripTests {

	private static final byte[] KEY = Utf8.bytes("k");

	private static final AtomicInteger flushes = new AtomicInteger();

	private final DatabaseServerFixture server = DatabaseServerFixture.postgreSql();

	private final JdbcTemplate other = new JdbcTemplate(
			new DriverManagerDataSource(this.server.url(), this.server.username(), this.server.password()));

	private final SingleConnectionDataSource counted = new SingleConnectionDataSource(
			this.server.url() + "?socketFactory=" + CountingSockets.class.getName(), this.server.username(),
			this.server.password(), false);

	private byte[] lease;

	@BeforeEach
	void storeOne() throws Exception {
		this.server.clear();
		try (NodeStorage node = JdbcNodes.on(this.server, this.server.url())) {
			Futures.join(node.execute(putOf(KEY, Utf8.bytes("old"))));
		}
		this.lease = Utf8.bytes("0123456789abcdef");
		this.other.update("insert into sm_writer_lease (id, holder, seen_at) values (?, ?, 0)", this.lease, this.lease);
		NodeDriver.POSTGRESQL.configure(this.counted.getConnection(), Duration.ofMinutes(1));
		this.counted.getConnection().setAutoCommit(false);
		flushes.set(0);
	}

	@AfterEach
	void close() {
		this.counted.destroy();
	}

	/** The driver prepares a statement on the server from its fifth use. */
	@Test
	void readTakesOneRoundTripAndEndsItsTransaction() throws Exception {
		for (int i = 0; i < 10; i++) {
			assertThat(execute(NodeCommand.Get.of(KEY))).usingRecursiveComparison()
				.isEqualTo(List.of(Utf8.bytes("old")));
		}
		assertThat(flushes).hasValue(10);
		assertThat(this.other.queryForObject("select count(*) from pg_stat_activity where state like 'idle in%'",
				Integer.class))
			.isZero();
	}

	@Test
	void writeTakesTwoRoundTrips() throws Exception {
		for (int i = 0; i < 10; i++) {
			execute(putOf(KEY, Utf8.bytes("new")));
		}
		assertThat(flushes).hasValue(20);
		assertThat(stored()).isEqualTo("new");
	}

	@Test
	void writeWithARevokedLeaseHasNoEffect() throws Exception {
		this.other.update("delete from sm_writer_lease");
		assertThat(execute(putOf(KEY, Utf8.bytes("late")))).isNull();
		assertThat(stored()).isEqualTo("old");
	}

	@Test
	void writeWithoutAStatementNoticesARevokedLease() throws Exception {
		this.other.update("delete from sm_writer_lease");
		assertThat(execute(new NodeCommand.Delete(List.of(new byte[Entries.MAX_KEY + 1]), null))).isNull();
	}

	private Object execute(NodeCommand<?> command) throws Exception {
		JdbcSession session = new JdbcSession(this.counted.getConnection(), NodeDriver.POSTGRESQL.dialect(),
				new Schema("sm_", true), NodeDriver.POSTGRESQL.openingStatements(Duration.ofMinutes(1)));
		return new JdbcCommands("n1").execute(session, this.lease, new JdbcCall<>(command));
	}

	private String stored() {
		return Utf8.text(this.other.queryForObject("select entry_value from sm_entry", byte[].class));
	}

	/** The driver flushes its socket whenever it waits for the server. */
	public static final class CountingSockets extends SocketFactory {

		@Override
		public Socket createSocket() {
			return new Socket() {

				@Override
				public OutputStream getOutputStream() throws IOException {
					return new FilterOutputStream(super.getOutputStream()) {

						@Override
						public void flush() throws IOException {
							flushes.incrementAndGet();
							super.flush();
						}

					};
				}

			};
		}

		@Override
		public Socket createSocket(String host, int port) {
			throw new UnsupportedOperationException();
		}

		@Override
		public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
			throw new UnsupportedOperationException();
		}

		@Override
		public Socket createSocket(InetAddress host, int port) {
			throw new UnsupportedOperationException();
		}

		@Override
		public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
			throw new UnsupportedOperationException();
		}

	}

}
