package dev.sm.internal.coordination.jdbc;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.coordination.CoordinationException;
import dev.sm.coordination.CoordinationStore;
import dev.sm.coordination.Entry;
import dev.sm.coordination.StoreAccessException;
import dev.sm.coordination.Transaction;
import dev.sm.testkit.StoreMirror;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * What the store does when the database refuses it or loses what it had, on an embedded
 * H2.
 */
class JdbcFaultTests {

	/** Tests wait for its end, but must bind a key before, also on a slow machine. */
	private static final Duration SHORT_TTL = Duration.ofSeconds(3);

	private final HikariDataSource application = JdbcStoreContract
		.pool("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1", "sa", "");

	private final JdbcTemplate jdbc = new JdbcTemplate(this.application);

	private final JdbcCoordinationStore store = open(true);

	private JdbcCoordinationStore open(boolean initializeSchema) {
		return new JdbcCoordinationStore(new JdbcCoordinationStore.Settings(this.application, "app_", initializeSchema,
				Duration.ofSeconds(15), null));
	}

	@AfterEach
	void close() {
		this.store.close();
		this.application.close();
	}

	@Test
	void missingTablesAreNamedWithTheRemedy() {
		try (JdbcCoordinationStore stranger = open(false)) {
			assertThatExceptionOfType(CoordinationException.class).isThrownBy(() -> resultOf(stranger.get("/k")))
				.withMessageContaining("app_store")
				.withMessageContaining("'sm.jdbc.initialize-schema'");
		}
	}

	@Test
	void wrongPasswordIsNamed() {
		put("/k", "v", null);
		HikariDataSource stranger = JdbcStoreContract.pool(this.application.getJdbcUrl(), "sa", "wrong");
		try (JdbcCoordinationStore store = new JdbcCoordinationStore(
				new JdbcCoordinationStore.Settings(stranger, "app_", false, Duration.ofSeconds(15), null))) {
			assertThatExceptionOfType(StoreAccessException.class).isThrownBy(() -> resultOf(store.get("/k")))
				.satisfies((ex) -> assertThat(ex).hasMessageContaining(StoreExceptionTranslator.quote(ex.getCause())))
				.havingCause()
				.hasFieldOrPropertyWithValue("SQLState", "28000");
		}
	}

	@Test
	void serverThatLacksTheLastWritesUsesNoRevisionTwice() {
		long before = put("/k", "old", null);
		List<long[]> head = this.jdbc.query("select revision, oldest from app_store",
				(row, number) -> new long[] { row.getLong(1), row.getLong(2) });
		long lost = put("/k", "lost", null);
		try (StoreMirror mirror = new StoreMirror(this.store, "/k").start()) {
			// the replica that takes over: another start, and a write less
			this.jdbc.execute("delete from app_start");
			this.jdbc.update("update app_key set revision = ?, entry_value = ?", before, "old".getBytes());
			this.jdbc.update("update app_store set revision = ?, oldest = ?", head.get(0)[0], head.get(0)[1]);
			long next = put("/other", "v", null);
			assertThat(next).isGreaterThan(lost + 1_000_000);
			assertThat(resultOf(this.store.commit(Transaction.builder().ifUnchanged("/k", lost).put("/k", "x").build()))
				.applied()).isFalse();
			eventually().until(() -> mirror.gaps() > 0);
			eventually().until(() -> mirror.entries().stream().map(Entry::value).toList().equals(List.of("old")));
		}
	}

	@Test
	@Tag("full")
	void keysOfAVanishedSessionAreRemoved() {
		long before = put("/k", "v", resultOf(this.store.openSession(SHORT_TTL)).id());
		this.jdbc.execute("delete from app_session; delete from app_store");
		assertThat(put("/other", "v", null)).isGreaterThan(before);
		eventually().ignoreExceptions().until(() -> resultOf(this.store.list("/k")).entries().isEmpty());
	}

	@Test
	void removedKeysAreForgottenAndLateWatchesReadAnew() {
		long early = put("/k", "v", null);
		put("/gone", "v", null);
		resultOf(this.store.commit(Transaction.builder().delete("/gone").build()));
		this.jdbc.update("update app_store set revision = 3000000999 where id = 1");
		put("/k", "w", null);
		assertThat(this.jdbc.queryForObject("select count(*) from app_key", Integer.class)).isEqualTo(1);
		try (StoreMirror mirror = new StoreMirror(this.store, "/k").startAfter(early)) {
			eventually().until(() -> mirror.gaps() > 0);
		}
	}

	private ConditionFactory eventually() {
		return Awaitility.await().atMost(Duration.ofSeconds(20)).pollInterval(Duration.ofMillis(20));
	}

	private long put(String key, String value, String sessionId) {
		return resultOf(this.store.commit(Transaction.builder().put(key, value, sessionId).build())).revision();
	}

	private String get(String key) {
		Entry entry = resultOf(((CoordinationStore) this.store).get(key));
		return (entry != null) ? entry.value() : null;
	}

	private static <T> T resultOf(CompletionStage<T> stage) {
		try {
			return stage.toCompletableFuture().get(20, TimeUnit.SECONDS);
		}
		catch (ExecutionException ex) {
			if (ex.getCause() instanceof RuntimeException cause) {
				throw cause;
			}
			throw new AssertionError(ex);
		}
		catch (InterruptedException | TimeoutException ex) {
			throw new AssertionError("no answer", ex);
		}
	}

}
