package dev.sm.internal.message;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

import dev.sm.internal.fence.TestDatabase;
import dev.sm.internal.jdbc.Dialect;
import dev.sm.internal.keyed.Limits;
import dev.sm.internal.keyed.sql.RowHash;
import dev.sm.internal.message.DeclaredInbox.Kind;
import dev.sm.internal.message.table.Address;
import dev.sm.internal.message.table.FixedShard;
import dev.sm.internal.message.table.MessageSearch.PolledRow;
import dev.sm.internal.message.table.MessageSearch.Section;
import dev.sm.internal.message.table.NewMessage;
import dev.sm.internal.message.table.StoredMessage;
import dev.sm.message.Delivery;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * What an inbox does with keys and messages that are too large for it or its database.
 */
class InboxLimitsTests {

	private static final String TOO_LONG = "k".repeat(Limits.MAX_KEY_BYTES + 1);

	@Nested
	class AnyDatabase extends InboxTestSupport {

		@Test
		void keysAndNamesOfTimersAreMeasuredInBytes() {
			declare(Kind.TRANSACTIONAL);
			String longest = "\u00e4".repeat(Limits.MAX_KEY_BYTES / 2);
			this.inbox.schedule(longest, longest, "fits", Instant.EPOCH);
			Stream
				.<Runnable>of(() -> this.inbox.send(longest + "k", "a"),
						() -> this.inbox.schedule(longest + "k", "a", Instant.EPOCH),
						() -> this.inbox.schedule(KEY, longest + "k", "a", Instant.EPOCH))
				.forEach((send) -> assertThatIllegalArgumentException().isThrownBy(send::run)
					.withMessageContainingAll("inbox 'work'", "65537 bytes", "65536")
					.withMessageNotContaining("\u00e4"));
			this.instance.runFor(A_WHILE);
			assertThat(this.deliveries).extracting(Delivery::key).containsExactly(longest);
		}

		@Test
		void messageThatIsTooLargeIsRejected() {
			declare(Kind.TRANSACTIONAL);
			String message = "x".repeat(Limits.MAX_JSON_BYTES - 1);
			Stream.<Runnable>of(() -> this.inbox.send(KEY, message), () -> this.inbox.schedule(KEY, message, TOMORROW))
				.forEach((send) -> assertThatIllegalArgumentException().isThrownBy(send::run)
					.withMessageContainingAll("Inbox 'work'", "16777217 bytes", "16777216"));
			assertThat(stored()).isEmpty();
		}

		@Test
		void storedMessagesOfAKeyThatIsTooLongAreRetriedAndDelivered() {
			declare(Kind.BATCHED);
			failOnce("a");
			postponeOnce("timer", A_MOMENT);
			store(null, "a");
			store(null, "b");
			store(TOO_LONG, "timer");
			assertThat(this.inbox.status(TOO_LONG).waiting()).isEqualTo(2);
			this.instance.runFor(A_WHILE);
			assertThat(committed()).containsExactlyInAnyOrder("a", "b", "timer");
			assertThat(this.deliveries).extracting(Delivery::key).containsOnly(TOO_LONG);
		}

		@Test
		void storedTimerOfAKeyThatIsTooLongCanBeSetAgainAndCancelled() {
			declare(Kind.TRANSACTIONAL);
			store(TOO_LONG, "first");
			this.inbox.schedule(TOO_LONG, TOO_LONG, "second", TOMORROW);
			assertThat(stored()).containsExactly("second");
			assertThat(this.inbox.cancel(TOO_LONG, TOO_LONG)).isTrue();
			assertThat(stored()).isEmpty();
		}

		@Test
		void pageHoldsALongKeyOnlyOnce() {
			store(null, "a");
			store(null, "b");
			List<String> hashes = List.of(RowHash.of(TOO_LONG));
			List<StoredMessage> rows = this.instance.table.reader().read(INBOX, hashes, 2, 2, 0).get(hashes.get(0));
			assertThat(rows.get(0).key()).isEqualTo(TOO_LONG).isSameAs(rows.get(1).key());
			assertThat(this.instance.table.reader().readAll(INBOX, hashes, 10)).isEmpty();
		}

		@Test
		void pollFindsTheNewShardOfALongKey() {
			store(null, "a");
			assertThat(this.instance.table.search().poll(new Section(INBOX, false, 1), List.of(0), 1000, 0, List.of()))
				.extracting(PolledRow::shard)
				.containsExactly(FixedShard.of(TOO_LONG, 1000));
		}

		@Test
		void outcomeThatTheDatabaseRejectsHoldsOnlyItsKey() {
			declare(Kind.AT_LEAST_ONCE);
			this.jdbc.execute("alter table sm_message add check (attempts = 0)");
			failAlways("bad");
			Stream.of(numbers(12)).forEach((key) -> this.inbox.send(key, "bad"));
			this.instance.runFor(A_WHILE);
			send("harmless");
			this.instance.runFor(A_WHILE);
			assertThat(delivered()).hasSize(13).endsWith("harmless");
			assertThat(this.instance.runtime.stalledInboxes()).containsKey(INBOX);
		}

		@Test
		void errorIsStoredAsAsciiAndReadAsItWas() {
			declare(Kind.TRANSACTIONAL);
			String text = "\u0141\u00f3d\u017a \ud83d\ude00 \ud83d $1 c:\\u0041 \\\u00e4";
			duringEachDelivery((delivery) -> {
				throw new IllegalStateException(text);
			});
			send("a");
			this.instance.runDueTasks();
			assertThat(this.jdbc.queryForObject("select error from sm_message", String.class)).isASCII();
			assertThat(firstRow().error()).endsWith(text);
			assertThat(this.instance.table.search().failures(INBOX, 0).get(0).error()).endsWith(text);
		}

		/** Writes a row as a release without limits has. */
		private void store(String timer, String message) {
			Address to = new Address(INBOX, TOO_LONG, RowHash.of(TOO_LONG), new FixedShard(0, 1), timer);
			byte[] json = ('"' + message + '"').getBytes(StandardCharsets.UTF_8);
			this.instance.table.writer().insert(List.of(new NewMessage(to, 0, json, "", "")), 0);
		}

	}

	@Nested
	class MySql extends InboxTestSupport {

		MySql() {
			super(Dialect.MYSQL);
		}

		@Test
		void messageThatExceedsThePacketIsRejectedBeforeItJoinsAnUpdate() {
			declare(Kind.TRANSACTIONAL);
			Outbox outbox = new Outbox(null, false);
			assertThatIllegalArgumentException().isThrownBy(() -> outbox.collect(() -> {
				this.inbox.send(KEY, "x".repeat(TestDatabase.MAX_PACKET_BYTES / 2));
				return true;
			})).withMessageContainingAll("inbox 'work'", "5005 bytes", "10000", "max_allowed_packet");
			assertThat(outbox.isEmpty()).isTrue();
		}

		@Test
		void removalOfATimerThatExceedsThePacketIsRejectedBeforeItJoinsAnUpdate() {
			declare(Kind.TRANSACTIONAL);
			Outbox outbox = new Outbox(null, false);
			assertThatIllegalArgumentException().isThrownBy(() -> outbox.collect(() -> {
				this.inbox.unschedule(KEY, "t".repeat(TestDatabase.MAX_PACKET_BYTES));
				return true;
			})).withMessageContaining("max_allowed_packet");
			assertThat(outbox.isEmpty()).isTrue();
		}

		@Test
		void messagesOfAnUpdateAreSplitIntoStatementsThatFit() {
			declare(Kind.TRANSACTIONAL);
			String third = "x".repeat(TestDatabase.MAX_PACKET_BYTES / 3);
			Outbox outbox = new Outbox(null, false);
			outbox.collect(() -> {
				Stream.of("a", "b").forEach((name) -> this.inbox.send(KEY, name + third));
				Stream.of("c", "d").forEach((name) -> this.inbox.schedule(KEY, name, third, TOMORROW));
				return true;
			});
			List<String> statements = this.database.recordStatements();
			outbox.write();
			assertThat(statements).filteredOn((sql) -> sql.startsWith("insert")).hasSize(4);
			assertThat(stored()).containsExactly(third, third, "a" + third, "b" + third);
		}

	}

}
