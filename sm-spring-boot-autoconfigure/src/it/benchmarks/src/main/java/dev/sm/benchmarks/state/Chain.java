package dev.sm.benchmarks.state;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;

import dev.sm.call.ShardKey;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.Assert;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * The hot key of a {@link LedgerApplication}. Its value is the last link of a chain. Each
 * request makes a random change, which answers with the link that it saw, and sends the
 * same as a message. A batch listener copies the messages to a table, from which
 * {@link ChainCheck} rebuilds the chain.
 */
@RestController
class Chain {

	static final String KEY = "hot";

	/** A message that counts twice leaves two rows. */
	static final String TABLE = "create table arrival (number serial, timer boolean, batch int, attempt int, message text)";

	private final KeyedState<Link> links;

	private final Inbox<Change> changes;

	private final TransactionTemplate transactions;

	private final JdbcTemplate jdbc;

	Chain(KeyedStates states, Inboxes inboxes, TransactionTemplate transactions, JdbcTemplate jdbc) {
		this.transactions = transactions;
		this.jdbc = jdbc;
		this.links = states.durable("links", Link.class);
		this.changes = inboxes.batched("changes", Change.class, this::record);
	}

	@PostMapping("/chains/{key}")
	Change change(@ShardKey @PathVariable String key) {
		if (!oneIn(25)) {
			return invoke(key, Transaction.NONE);
		}
		return this.transactions.execute((status) -> {
			Change change = invoke(key, oneIn(4) ? Transaction.ROLLS_BACK : Transaction.COMMITS);
			if (change.transaction() == Transaction.ROLLS_BACK) {
				status.setRollbackOnly();
			}
			return change;
		});
	}

	private Change invoke(String key, Transaction transaction) {
		try {
			return this.links.invoke(key, (entry) -> apply(entry, transaction));
		}
		catch (Refusal ex) {
			return ex.change;
		}
	}

	private Change apply(Map.Entry<String, @Nullable Link> entry, Transaction transaction) {
		ThreadLocalRandom random = ThreadLocalRandom.current();
		Kind kind = oneIn(2) ? Kind.APPENDS : Kind.values()[random.nextInt(Kind.values().length)];
		Change change = new Change(random.nextLong(), kind, transaction, kind != Kind.READS && oneIn(20),
				Objects.requireNonNullElse(entry.getValue(), Link.FIRST));
		if (kind == Kind.APPENDS || kind == Kind.THROWS) {
			entry.setValue(change.next());
		}
		if (kind != Kind.READS) {
			this.changes.send(entry.getKey(), change);
		}
		if (change.setsTimer()) {
			this.changes.schedule("timer" + change.id(), change, Instant.now().plusMillis(random.nextInt(500)));
		}
		if (kind == Kind.THROWS) {
			throw new Refusal(change);
		}
		return change;
	}

	private void record(List<Delivery<Change>> batch) {
		this.jdbc.batchUpdate("insert into arrival (timer, batch, attempt, message) values (?, ?, ?, ?)",
				batch.stream()
					.map((each) -> new Object[] { !each.key().equals(KEY), batch.size(), each.attempt(),
							JsonMapper.shared().writeValueAsString(each.message()) })
					.toList());
		// after the inserts, so that the rollback has something to undo
		Assert.state(batch.stream().allMatch((each) -> each.attempt() > 1 || each.message().id() % 500 != 0),
				"a planned failure");
	}

	@GetMapping("/chains/{key}")
	Link show(@ShardKey @PathVariable String key) {
		return Objects.requireNonNullElse(this.links.get(key), Link.FIRST);
	}

	private static boolean oneIn(int count) {
		return ThreadLocalRandom.current().nextInt(count) == 0;
	}

	/**
	 * @param id that of the change that appended it, which tells it from a link at the
	 * same position that never committed
	 */
	record Link(int position, long id) {

		static final Link FIRST = new Link(0, 0);

	}

	/**
	 * @param id random, and new each time that a change runs
	 */
	record Change(long id, Kind kind, Transaction transaction, boolean setsTimer, Link seen) {

		Link next() {
			return new Link(this.seen.position() + 1, this.id);
		}

		/** Whether it has a message that may commit. */
		boolean sends() {
			return (this.kind == Kind.APPENDS || this.kind == Kind.ONLY_SENDS)
					&& this.transaction != Transaction.ROLLS_BACK;
		}

	}

	enum Kind {

		/** Sets the next link, and sends. */
		APPENDS,

		/** Leaves the value as it is. */
		ONLY_SENDS,

		/** Neither sets nor sends. */
		READS,

		/** Sets the next link, sends, and then throws. */
		THROWS

	}

	/** The application's own transaction around a change. */
	enum Transaction {

		NONE, COMMITS, ROLLS_BACK

	}

	@SuppressWarnings("serial")
	private static final class Refusal extends RuntimeException {

		private final Change change;

		Refusal(Change change) {
			this.change = change;
		}

	}

}
