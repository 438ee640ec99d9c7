package dev.sm.system.ledger;

import java.time.Instant;
import java.util.stream.Stream;

import dev.sm.call.ShardKey;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.routing.ShardRouter;
import dev.sm.system.ledger.Event.Attempt;

import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Short work of each kind, which shows whether a shard still serves. Each probe commits a
 * row at the shard's owner.
 */
@RestController
@Import(Probes.Rows.class)
class Probes {

	private final Rows rows;

	private final ShardRouter router;

	private final Journal journal;

	private final Inbox<Row> transactional;

	private final Inbox<Row> atLeastOnce;

	Probes(Rows rows, ShardRouter router, Journal journal, Inboxes inboxes) {
		this.rows = rows;
		this.router = router;
		this.journal = journal;
		this.transactional = inboxes.transactional("probes", Row.class, this::receive);
		this.atLeastOnce = inboxes.atLeastOnce("probes-at-least-once", Row.class, this::receive);
	}

	static String keyIn(String shard, String prefix, ShardRouter router) {
		return Stream.iterate(0, (number) -> number + 1)
			.map((number) -> prefix + number)
			.filter((key) -> router.shardFor(key).equals(shard))
			.findFirst()
			.orElseThrow();
	}

	@PostMapping("/probes/{wave}/{shard}")
	void probe(@PathVariable int wave, @PathVariable String shard) {
		String key = keyIn(shard, "probe" + wave + "-", this.router);
		this.transactional.send(key, new Row(wave, Kind.TRANSACTIONAL, shard));
		this.atLeastOnce.send(key, new Row(wave, Kind.AT_LEAST_ONCE, shard));
		this.transactional.schedule(key, new Row(wave, Kind.TIMER, shard), Instant.now().plusMillis(100));
		this.rows.insertAtOwner(key, new Row(wave, Kind.CALL, shard));
	}

	private void receive(Delivery<Row> delivery) {
		this.journal.add(Attempt.of(delivery));
		this.rows.insert(delivery.message());
	}

	enum Kind {

		TRANSACTIONAL, AT_LEAST_ONCE, TIMER, CALL,

		/** A run of the audit, which needs no request and has its own table. */
		JOB

	}

	record Row(int wave, Kind kind, String shard) {
	}

	static class Rows {

		private static final String INSERT = "insert into probe (wave, kind, shard) values (?, ?, ?)";

		private final JdbcTemplate jdbc;

		Rows(JdbcTemplate jdbc) {
			this.jdbc = jdbc;
		}

		@Transactional
		void insertAtOwner(@ShardKey String key, Row row) {
			insert(row);
		}

		@Transactional
		void insert(Row row) {
			this.jdbc.update(INSERT, row.wave(), row.kind().name(), row.shard());
		}

	}

}
