package dev.sm.system.ledger;

import java.util.List;
import java.util.stream.Stream;

import dev.sm.message.InboxListener;
import dev.sm.routing.ShardRouter;
import dev.sm.system.launcher.Waits;

import org.springframework.context.ApplicationEventPublisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Listeners that hold one thing while they wait for another. Their bursts end on the
 * eight threads of {@code @Async}, so they must end with sm.
 */
@RestController
class Bursts {

	private static final int KEYS = 12;

	/** Long enough for all other workers to reach their own wait. */
	private static final int HOLD_MILLIS = 300;

	/** Stands for the lock of {@code @Cacheable(sync = true)}. */
	private final Object cache = new Object();

	private final ShardRouter router;

	private final ApplicationEventPublisher events;

	private final TransactionTemplate transactions;

	private final JdbcTemplate jdbc;

	Bursts(ShardRouter router, ApplicationEventPublisher events, TransactionTemplate transactions, JdbcTemplate jdbc) {
		this.router = router;
		this.events = events;
		this.transactions = transactions;
		this.jdbc = jdbc;
	}

	@PostMapping("/bursts/lookups")
	@Transactional
	void publishLookups() {
		List<String> keys = localKeys();
		for (int i = 0; i < KEYS; i++) {
			this.events.publishEvent(new Lookup(keys.get(i), i % 3 == 0));
		}
	}

	@PostMapping("/bursts/summaries")
	@Transactional
	void publishSummaries() {
		localKeys().forEach((key) -> this.events.publishEvent(new Summary(key)));
	}

	private List<String> localKeys() {
		return Stream.iterate(0, (number) -> number + 1)
			.map((number) -> "burst" + number)
			.filter(this.router::isOwner)
			.limit(KEYS)
			.toList();
	}

	/**
	 * Begins a transaction inside the lock after a miss, and else takes the lock inside
	 * one.
	 */
	@InboxListener(name = "burst-lookups", key = "#event.key", transactional = false)
	void lookUp(Lookup event) {
		if (event.miss()) {
			synchronized (this.cache) {
				Waits.sleep(HOLD_MILLIS);
				this.transactions.executeWithoutResult((status) -> this.jdbc.execute("select 1"));
			}
			return;
		}
		this.transactions.executeWithoutResult((status) -> {
			Waits.sleep(HOLD_MILLIS);
			synchronized (this.cache) {
				this.jdbc.execute("select 1");
			}
		});
	}

	@InboxListener(name = "burst-index", key = "#event.key", transactional = false)
	void index(Summary event) {
		runNestedQuery();
	}

	@InboxListener(name = "burst-digests", key = "#event.key", transactional = false)
	void digest(Summary event) {
		runNestedQuery();
	}

	private void runNestedQuery() {
		this.jdbc.query("select 1", (row, number) -> {
			Waits.sleep(HOLD_MILLIS);
			return this.jdbc.queryForObject("select 2", Integer.class);
		});
	}

	record Lookup(String key, boolean miss) {
	}

	record Summary(String key) {
	}

}
