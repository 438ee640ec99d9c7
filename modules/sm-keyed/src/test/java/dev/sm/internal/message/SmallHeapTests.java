package dev.sm.internal.message;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;

import com.zaxxer.hikari.HikariDataSource;
import dev.sm.fixture.DatabaseServerFixture;
import dev.sm.fixture.SmallHeap;
import dev.sm.internal.call.LargeCalls;
import dev.sm.internal.keyed.Limits;
import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.state.Owner;
import dev.sm.message.Inbox;
import dev.sm.state.KeyedState;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import org.springframework.jdbc.core.JdbcTemplate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;

/**
 * Tries each limit of calls, states and inboxes in a JVM with a heap of 300 MB: with the
 * largest size, with one byte more, and with a size whose copies would not fit.
 */
@Tag("nightly")
class SmallHeapTests {

	private static final int HUGE = 70_000_000;

	/** JSON adds two quotes to a text. */
	private static final int QUOTES = 2;

	@Test
	void argumentsAndResultsHaveALimit() throws Exception {
		runInSmallHeap("calls");
	}

	@Test
	void keysRequestIdsAndValuesOfStatesHaveALimit() throws Exception {
		runInSmallHeap("states");
	}

	@Test
	void keysTimersAndMessagesOfInboxesHaveALimit() throws Exception {
		runInSmallHeap("inboxes");
	}

	private static void runInSmallHeap(String subject) throws Exception {
		DatabaseServerFixture server = DatabaseServerFixture.postgreSql();
		server.execute("create database heap_" + subject);
		SmallHeap.run(SmallHeapTests.class, subject, server.url().replace("/cache", "/heap_" + subject),
				server.username(), server.password());
	}

	public static void main(String[] arguments) {
		try (HikariDataSource pool = new HikariDataSource()) {
			pool.setJdbcUrl(arguments[1]);
			pool.setUsername(arguments[2]);
			pool.setPassword(arguments[3]);
			switch (arguments[0]) {
				case "calls" -> tryCalls();
				case "states" -> tryStates(pool);
				default -> tryInboxes(pool);
			}
		}
	}

	private static void tryCalls() {
		try (LargeCalls calls = new LargeCalls()) {
			List.of(calls.argument(), calls.result(), calls.element()).forEach(SmallHeapTests::tryJsonLimit);
		}
	}

	private static void tryStates(HikariDataSource pool) {
		Owner owner = new Owner(pool, 1, Owner.LARGE_CACHE);
		KeyedState<String> notes = owner.durable("notes", String.class);
		for (KeyedState<String> state : List.of(notes, owner.writeBehind("drafts", String.class))) {
			tryJsonLimit((length) -> {
				state.update("ada", (old) -> "x".repeat(length));
				owner.runPeriodicTasks();
			});
			tryKeyLimit((length) -> state.update("k".repeat(length), (old) -> "x"));
		}
		tryKeyLimit((length) -> notes.invokeOnce("bob", "i".repeat(length), "", String.class, Map.Entry::getKey));

		// A release without limits has stored values that together exceed the heap.
		int stored = Limits.MAX_JSON_BYTES + 1000;
		JdbcTemplate jdbc = new JdbcTemplate(pool);
		for (int i = 0; i < 20; i++) {
			jdbc.update(
					"insert into durable_keyed_state values ('orders', 'old', ?, ?::bytea, "
							+ "convert_to('\"' || repeat('x', ?) || '\"', 'UTF8'), 1, 0)",
					RowHash.of("" + i), "" + i, stored);
		}
		KeyedState<String> old = owner.durable("old", String.class);
		int scanned = 0;
		for (Iterator<Map.Entry<String, String>> entries = old.scan().iterator(); entries.hasNext(); scanned++) {
			assertThat(entries.next().getValue().length()).isEqualTo(stored);
		}
		assertThat(scanned).isEqualTo(20);
		assertThatRuntimeException().isThrownBy(() -> old.update("0", (value) -> value + "x"))
			.withMessageContaining("limit");
		assertThat(old.update("0", (value) -> value.substring(1)).length()).isEqualTo(stored - 1);
		old.remove("0");
		assertThat(old.get("0")).isNull();
	}

	private static void tryInboxes(HikariDataSource pool) {
		InboxFixture instance = new InboxFixture(pool);
		List<Integer> keyLengths = new ArrayList<>();
		Inbox<String> inbox = instance.inboxes.batched("work", String.class,
				(batch) -> batch.forEach((each) -> keyLengths.add(each.key().length())));
		tryJsonLimit((length) -> inbox.send("ada", "x".repeat(length)));
		tryJsonLimit((length) -> inbox.schedule("ada", "x".repeat(length), Instant.EPOCH));
		tryKeyLimit((length) -> inbox.send("k".repeat(length), "x"));
		tryKeyLimit((length) -> inbox.schedule("ada", "t".repeat(length), "x", Instant.EPOCH));

		// A release without limits has stored a backlog for a long key.
		int stored = 4_000_000;
		new JdbcTemplate(pool).update("""
				insert into sm_message (key_hash, id, service, inbox, timer, entry_key, shard, shard_count,
				  due_at, next_at, attempts, payload)
				select ?, n, 'orders', 'work', false, repeat('k', ?)::bytea, 0, 1, 0, 0, 0, '"x"'
				from generate_series(1, 80) n""", RowHash.of("k".repeat(stored)), stored);
		instance.runFor(Duration.ofSeconds(5));
		assertThat(keyLengths).hasSize(84).containsOnly(3, Limits.MAX_KEY_BYTES, stored);
	}

	private static void tryJsonLimit(IntConsumer use) {
		tryLimit(use, Limits.MAX_JSON_BYTES, QUOTES);
	}

	private static void tryKeyLimit(IntConsumer use) {
		tryLimit(use, Limits.MAX_KEY_BYTES, 0);
	}

	private static void tryLimit(IntConsumer use, int limit, int added) {
		use.accept(limit - added);
		for (int bytes : List.of(limit + 1, HUGE)) {
			assertThatRuntimeException().isThrownBy(() -> use.accept(bytes - added))
				.withMessageContainingAll(bytes + " bytes", "limit is " + limit);
		}
	}

}
