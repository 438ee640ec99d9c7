package dev.sm.internal.state;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

import javax.sql.DataSource;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.internal.ownership.TestShard;
import dev.sm.internal.schema.Schema;
import dev.sm.shard.AwkwardIds;
import dev.sm.shard.Shard;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

/**
 * Where states outlive all instances.
 */
class StateStoresTests {

	@Test
	void directoryKeepsTheLatest(@TempDir Path directory) throws IOException {
		keepsTheLatest(new DirectoryStates(directory.resolve("states")));
	}

	@Test
	void databaseKeepsTheLatest() throws IOException {
		JdbcDataSource dataSource = new JdbcDataSource();
		dataSource.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;IGNORECASE=TRUE");
		new DatabaseStates(dataSource, new Schema("SM_", true));
		keepsTheLatest(new DatabaseStates(dataSource, new Schema("SM_", true)));
		savesBesideAPausedOwner(dataSource);
	}

	@Test
	@Tag("full")
	void databaseServersKeepTheLatest() throws IOException {
		for (DatabaseServerFixture server : List.of(DatabaseServerFixture.postgreSql(), DatabaseServerFixture.mariaDb(),
				DatabaseServerFixture.mySql())) {
			server.execute("drop table if exists sm_shard_state");
			try (HikariDataSource dataSource = new HikariDataSource()) {
				dataSource.setJdbcUrl(server.url());
				dataSource.setUsername(server.username());
				dataSource.setPassword(server.password());
				writesTwoShardsAtOnce(new DatabaseStates(dataSource, new Schema("SM_", true)));
				keepsTheLatest(new DatabaseStates(dataSource, new Schema("SM_", true)));
				savesBesideAPausedOwner(dataSource);
			}
		}
	}

	@Test
	void readingTheStartOfAStateDoesNotFetchTheRest() throws IOException {
		AtomicInteger fetched = new AtomicInteger();
		StatePieces.open((piece) -> (fetched.incrementAndGet() < 100) ? new byte[1] : null).close();
		assertThat(fetched).hasValueLessThan(3);
	}

	private static void savesBesideAPausedOwner(DataSource dataSource) throws IOException {
		StateStore store = new DatabaseStates(dataSource, new Schema("SM_", true));
		put(store, 1000, new byte[2 * StatePieces.SIZE]);
		store.put(shard(1000),
				new SequenceInputStream(new ByteArrayInputStream(new byte[StatePieces.SIZE + 1]), new InputStream() {
					@Override
					public int read() {
						assertTimeoutPreemptively(Duration.ofSeconds(10), () -> put(store, 1001, new byte[] { 2 }));
						return -1;
					}
				}));
		assertThat(read(store)).containsExactly(2);
		put(store, 1001, new byte[] { 3 });
		assertThat(new JdbcTemplate(dataSource).queryForList(
				"select epoch from " + new Schema("SM_", true).named("sm_shard_state") + " where epoch >= 1000",
				Long.class))
			.containsExactly(1001L);
	}

	static void keepsTheLatest(StateStore store) throws IOException {
		byte[] large = ShardStatesTests.bytes(2_500_000);
		assertThat(store.get(shard(5))).isNull();
		put(store, 5, large);
		assertThat(read(store)).isEqualTo(large);
		put(store, 5, new byte[] { 1 });
		put(store, 7, new byte[] { 2 });
		assertThat(read(store)).containsExactly(2);
		// an owner whose session was over before
		assertThatIOException().isThrownBy(() -> put(store, 6, large)).withMessageContaining("epoch");
		assertThat(read(store)).containsExactly(2);
		// what is left of a damaged state must not look like none
		put(store, 8, new byte[0]);
		assertThat(read(store)).isEmpty();
		keepsAllIdsApart(store);
		keepsAllServicesApart(store);
	}

	/** One shard writes while the transaction of its neighbor is open. */
	private static void writesTwoShardsAtOnce(StateStore store) throws IOException {
		store.put(TestShard.held("first"), new InputStream() {
			@Override
			public int read() throws IOException {
				assertTimeoutPreemptively(Duration.ofSeconds(10),
						() -> store.put(TestShard.held("second"), new ByteArrayInputStream(new byte[] { 2 })));
				return -1;
			}
		});
		try (InputStream state = store.get(TestShard.held("second"))) {
			assertThat(state).hasBinaryContent(new byte[] { 2 });
		}
	}

	private static void keepsAllServicesApart(StateStore store) throws IOException {
		for (String service : AwkwardIds.SERVICES) {
			store.put(new TestShard(service, "7", 1, true),
					new ByteArrayInputStream(service.getBytes(StandardCharsets.UTF_8)));
		}
		for (String service : AwkwardIds.SERVICES) {
			try (InputStream state = store.get(new TestShard(service, "7", 2, true))) {
				assertThat(state).as(service).hasBinaryContent(service.getBytes(StandardCharsets.UTF_8));
			}
		}
	}

	private static void keepsAllIdsApart(StateStore store) throws IOException {
		long epoch = AwkwardIds.ALL.size();
		for (String id : AwkwardIds.ALL) {
			// the epochs fall, so a shared fence would reject this owner
			store.put(new TestShard("orders", id, epoch--, true),
					new ByteArrayInputStream(id.getBytes(StandardCharsets.UTF_8)));
		}
		for (String id : AwkwardIds.ALL) {
			try (InputStream state = store.get(TestShard.held(id))) {
				assertThat(state).hasBinaryContent(id.getBytes(StandardCharsets.UTF_8));
			}
		}
	}

	private static void put(StateStore store, long epoch, byte[] state) throws IOException {
		store.put(shard(epoch), new ByteArrayInputStream(state));
	}

	private static byte[] read(StateStore store) throws IOException {
		try (InputStream state = store.get(shard(9))) {
			return state.readAllBytes();
		}
	}

	private static Shard shard(long epoch) {
		return new TestShard("orders", "rack 1/a", epoch, false);
	}

}
