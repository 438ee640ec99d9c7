package dev.sm.internal.message;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.KeyTaskQueue.KeyTask;
import dev.sm.internal.message.table.Address;
import dev.sm.internal.message.table.FixedShard;
import dev.sm.internal.message.table.MessageSearch;
import dev.sm.internal.message.table.MessageSql;
import dev.sm.internal.message.table.NewMessage;
import dev.sm.internal.message.table.StoredMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/** What a backlog costs, and that it hides no other key from polls. */
class BacklogTests extends InboxTestSupport {

	private static final int OVER_A_PAGE = MessageSql.PAGE + 20;

	private static final FixedShard ONLY_SHARD = new FixedShard(0, 1);

	private static final FixedShard FIRST_SHARD = new FixedShard(0, 2);

	private static final FixedShard SECOND_SHARD = new FixedShard(1, 2);

	private final Map<MessageSearch.Section, Integer> cursors = new HashMap<>();

	@ParameterizedTest
	@CsvSource({ "TRANSACTIONAL, 34", "BATCHED, 150" })
	void deliveryReadsAFixedNumberOfRowsOfABacklog(Kind kind, int maxRows) {
		declare(kind);
		insertMessages(KEY, ONLY_SHARD, 200);
		insertTimers(KEY, ONLY_SHARD, 200, 0);
		duringEachDelivery((delivery) -> {
			this.instance.shard.lose();
			throw new IllegalStateException("one delivery is enough");
		});
		send("last");
		assertThat(mostRowsOfAStatement(this.instance::runDueTasks)).isBetween(2, maxRows);
		assertThat(this.calls).hasSize(1);
	}

	@Test
	void pollReadsABacklogInPagesAndThenOnlyItsLastMessage() {
		insertMessages(KEY, ONLY_SHARD, OVER_A_PAGE);
		assertThat(mostRowsOfAStatement(() -> poll(ONLY_SHARD))).isEqualTo(MessageSql.PAGE);
		assertThat(mostRowsOfAStatement(() -> poll(ONLY_SHARD))).isOne();
		assertThat(poll(ONLY_SHARD)).containsExactly(RowHash.of(KEY));
	}

	@Test
	void pollReadsNeitherLaterTimersNorOtherShards() {
		insertTimers(KEY, FIRST_SHARD, 10, TOMORROW.toEpochMilli());
		insertTimers(OTHER_KEY, SECOND_SHARD, 10, 0);
		assertThat(mostRowsOfAStatement(() -> poll(FIRST_SHARD))).isLessThan(10);
	}

	@Test
	void backlogOfASlowKeyDoesNotHideOtherKeysFromPolls() {
		declare(Kind.AT_LEAST_ONCE);
		duringFirstDeliveryOf("slow", () -> {
			insertMessages(KEY, ONLY_SHARD, OVER_A_PAGE);
			this.instance.pauseFor(A_MOMENT);
			this.instance.losesNotices = true;
			this.inbox.send(OTHER_KEY, "other");
			this.instance.runFor(InboxFixture.POLL_INTERVAL);
			this.instance.shard.lose();
		});
		send("slow");
		this.instance.runDueTasks();
		assertThat(delivered()).containsExactly("slow", "other");
	}

	@Test
	void messagesBehindARetryAreHiddenFromPolls() {
		declare(Kind.TRANSACTIONAL);
		postponeOnce("a", Duration.ofDays(1));
		send("a", "b", "c");
		this.instance.runFor(A_WHILE);
		assertThat(poll(ONLY_SHARD)).isEmpty();
	}

	@Test
	void dueTimersOfOneKeyDoNotHideOtherKeysFromPolls() {
		insertTimers(KEY, ONLY_SHARD, OVER_A_PAGE, -1);
		insertTimers(OTHER_KEY, ONLY_SHARD, 1, 0);
		assertThat(poll(ONLY_SHARD)).containsExactly(RowHash.of(KEY), RowHash.of(OTHER_KEY));
	}

	@Test
	void nearlyDueTimersDoNotHideADueTimerOfAnotherShard() {
		insertTimers(KEY, FIRST_SHARD, OVER_A_PAGE, A_MOMENT.toMillis());
		insertTimers(OTHER_KEY, SECOND_SHARD, 1, 0);
		assertThat(poll(FIRST_SHARD, SECOND_SHARD)).containsExactly(RowHash.of(OTHER_KEY));
	}

	@Test
	void backlogOfOneShardDelaysTheNextShardByOnlyOnePoll() {
		insert(Stream.of(numbers(OVER_A_PAGE)).map((key) -> address(key, FIRST_SHARD, null)), 0);
		insertMessages(OTHER_KEY, SECOND_SHARD, 1);
		assertThat(poll(FIRST_SHARD, SECOND_SHARD)).hasSize(MessageSql.PAGE);
		assertThat(poll(FIRST_SHARD, SECOND_SHARD)).startsWith(RowHash.of(OTHER_KEY));
	}

	@Test
	void rowsWrittenWithADifferentShardCountAreFoundByTheirCurrentShards() {
		String first = keyOfShard(0, 2);
		String second = keyOfShard(1, 2);
		insertTimers(first, new FixedShard(6, 7), 1, 0);
		insertTimers(second, ONLY_SHARD, 1, 0);
		assertThat(poll(FIRST_SHARD)).containsExactly(RowHash.of(first));
		assertThat(this.jdbc.queryForList("select shard from sm_message where shard_count = 2", Integer.class))
			.containsExactly(1);
		assertThat(poll(SECOND_SHARD)).containsExactly(RowHash.of(second));
	}

	@Test
	void multiKeyReadKeepsMessageOrderAndOmitsAKeyThatExceedsTheRowLimit() {
		insertMessages(KEY, ONLY_SHARD, 3);
		insertMessages(OTHER_KEY, ONLY_SHARD, 3);
		Map<String, List<StoredMessage>> keys = this.instance.table.reader()
			.readAll(INBOX, List.of(RowHash.of(KEY), RowHash.of(OTHER_KEY)), 5);
		assertThat(keys.values()).singleElement()
			.satisfies((rows) -> assertThat(rows.stream().map(StoredMessage::seq)).hasSize(3).isSorted());
	}

	/** Returns the hashes of the keys that a poll finds. */
	private List<String> poll(FixedShard... shards) {
		Poll poll = new Poll(this.instance.table, this.cursors);
		poll.run(List.of(INBOX), (inbox) -> List.of(shards), this.instance.now().toEpochMilli(),
				InboxFixture.POLL_INTERVAL, true);
		return poll.tasks.stream().map(KeyTask::hash).toList();
	}

	private int mostRowsOfAStatement(Runnable work) {
		this.jdbc.execute("set query_statistics false; set query_statistics true");
		work.run();
		return this.jdbc.queryForObject("select max(max_row_count) from information_schema.query_statistics",
				Integer.class);
	}

	private void insertMessages(String key, FixedShard shard, int count) {
		insert(Collections.nCopies(count, address(key, shard, null)).stream(), 0);
	}

	private void insertTimers(String key, FixedShard shard, int count, long dueMillis) {
		insert(Stream.of(numbers(count)).map((name) -> address(key, shard, name)), dueMillis);
	}

	private static Address address(String key, FixedShard shard, String timer) {
		return new Address(INBOX, key, RowHash.of(key), shard, timer);
	}

	private void insert(Stream<Address> addresses, long dueMillis) {
		byte[] payload = "\"backlog\"".getBytes(StandardCharsets.UTF_8);
		this.instance.table.writer()
			.insert(addresses.map((to) -> new NewMessage(to, dueMillis, payload, "", "")).toList(), 0);
	}

}
