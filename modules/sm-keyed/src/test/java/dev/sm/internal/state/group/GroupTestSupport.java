package dev.sm.internal.state.group;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

import javax.sql.DataSource;

import dev.sm.internal.message.Outbox;
import dev.sm.internal.ownership.LosableShard;
import dev.sm.internal.state.Owner;
import dev.sm.internal.state.UndeliveredInbox;
import dev.sm.internal.state.key.StateKey;
import dev.sm.internal.state.receipt.Receipt;
import dev.sm.internal.state.table.JdbcStateTable;
import dev.sm.internal.state.table.StateRow;
import dev.sm.internal.state.table.StateTable.Change;
import dev.sm.message.Inbox;
import dev.sm.shard.Shard;

import org.springframework.jdbc.core.JdbcTemplate;

/** Makes the writes of a group, and reads what they have left in the tables. */
abstract class GroupTestSupport {

	static final Instant LATER = Instant.parse("2100-01-01T00:00:00Z");

	/** The row of each key that a test has stored. */
	static final StateRow STORED = new StateRow(5, bytes("stored"), 10);

	final Shard shard = new LosableShard("1", 7);

	final Shard otherShard = new LosableShard("2", 7);

	final JdbcTemplate jdbc;

	final Owner owner;

	final JdbcStateTable table;

	final Inbox<String> mails;

	GroupTestSupport(DataSource dataSource) {
		this.jdbc = new JdbcTemplate(dataSource);
		this.owner = new Owner(dataSource, 1, 0);
		this.table = new JdbcStateTable(this.owner.fence, this.owner.monitor, Owner.SCHEMA);
		this.mails = UndeliveredInbox.of(this.owner);
		this.owner.fence.raise(this.shard, () -> List.of(this.shard, this.otherShard));
		// The first message of an inbox checks PostgreSQL's sequence, and goes alone.
		this.mails.send("first", "first");
		execute("delete from sm_message");
	}

	/**
	 * Returns a write of some kind, and stores the row that it expects.
	 * @param sends what the change does with an inbox
	 */
	final KeyWrite write(String key, Shard shard, KeyWrite.Kind kind, List<String> requests, Runnable sends) {
		StateRow before = switch (kind) {
			case INSERT, NO_ROW -> StateRow.ABSENT;
			case UPDATE, DELETE -> store(key, shard);
		};
		StateRow after = switch (kind) {
			case INSERT, UPDATE -> row("for " + key);
			case DELETE, NO_ROW -> StateRow.ABSENT;
		};
		Outbox outbox = new Outbox(null, false);
		outbox.collect(() -> {
			sends.run();
			return true;
		});
		List<Receipt> receipts = new ArrayList<>();
		requests.forEach((id) -> receipts.add(new Receipt(id, keyOf(key).hash(), "fingerprint", bytes(id), 99)));
		return new KeyWrite(keyOf(key), shard, new Write(before, after, outbox, receipts));
	}

	/** Returns a write that has only its row. */
	final KeyWrite plain(String key, Shard shard, KeyWrite.Kind kind) {
		return write(key, shard, kind, List.of(), () -> {
		});
	}

	/** Returns a write with a receipt, a message and a timer, all named after its key. */
	final KeyWrite loaded(String key, Shard shard, KeyWrite.Kind kind) {
		return write(key, shard, kind, List.of(key), () -> {
			this.mails.send(key, key);
			this.mails.schedule(key, "timer of " + key, LATER);
		});
	}

	final KeyWrite insert(String key, String value) {
		return new KeyWrite(keyOf(key), this.shard,
				new Write(StateRow.ABSENT, row(value), new Outbox(null, false), List.of()));
	}

	private StateRow store(String key, Shard shard) {
		this.table.write(List.of(new Change(keyOf(key), shard, STORED)));
		return STORED;
	}

	final String text(String key) {
		byte[] value = this.table.read(keyOf(key)).json;
		return (value != null) ? new String(value, StandardCharsets.UTF_8) : null;
	}

	final List<String> receipts() {
		return this.jdbc.queryForList(Owner.SCHEMA.named("select request_hash from sm_receipt"), String.class);
	}

	/** Returns the timers, and then the messages in their order. */
	final List<String> messages() {
		return this.jdbc.query(Owner.SCHEMA.named("select payload from sm_message order by seq"),
				(row, number) -> new String(row.getBytes(1), StandardCharsets.UTF_8).replace("\"", ""));
	}

	final void execute(String sql) {
		this.owner.transactions.executeWithoutResult((status) -> this.jdbc.execute(Owner.SCHEMA.named(sql)));
	}

	/** Returns a condition for the row of a key. */
	static String isRowOf(String key) {
		return "service = 'orders' and state = 'texts' and key_hash = '" + keyOf(key).hash() + "'";
	}

	static StateKey keyOf(String key) {
		return new StateKey("orders", "texts", key);
	}

	static StateRow row(String text) {
		return new StateRow(StateRow.nextVersion(), bytes(text), 100 + text.length());
	}

	static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

}
