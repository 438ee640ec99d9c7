package dev.sm.benchmarks.state;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;

import dev.sm.call.ShardKey;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedRows;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Sells the seats of a concert in four ways. Each holds a free seat for a buyer until a
 * deadline, stores that in the seat's row, and answers with the number of the seat.
 */
@RestController
@EnableAutoConfiguration
class SaleApplication {

	static final String TABLES = """
			create table concerts (id text primary key, sold int not null);
			create table seats (concert text, number int, buyer text, held_until timestamptz,
			                    primary key (concert, number));
			create index free_seats on seats (concert, number) where buyer is null""";

	private static final String LOCK_CONCERT = "select sold from concerts where id = ? for update";

	private static final String SET_SOLD = "update concerts set sold = ? where id = ?";

	private static final String HOLD_SEAT = """
			update seats set buyer = ?, held_until = now() + interval '1 hour'
			where concert = ? and number = ?""";

	private static final String HOLD_ANY_FREE_SEAT = """
			update seats set buyer = ?, held_until = now() + interval '1 hour'
			where (concert, number) = (select concert, number from seats
			                           where concert = ? and buyer is null
			                           order by number limit 1 for update skip locked)
			returning number""";

	private static final String RELEASE_SEAT = "update seats set buyer = null where concert = ? and number = ?";

	private final JdbcTemplate jdbc;

	private final KeyedState<Integer> sold;

	private final KeyedRows<Concert> concerts;

	private final Inbox<Hold> holds;

	private final Inbox<Integer> deadlines;

	SaleApplication(JdbcTemplate jdbc, KeyedStates states, Inboxes inboxes) {
		this.jdbc = jdbc;
		this.sold = states.durable("sold", Integer.class);
		this.concerts = states.rows("concerts", "id", Concert.class);
		this.holds = inboxes.batched("holds", Hold.class, (batch) -> {
			List<Object[]> rows = batch.stream()
				.map((each) -> new Object[] { each.message().buyer(), each.key(), each.message().seat() })
				.toList();
			jdbc.batchUpdate(HOLD_SEAT, rows);
		});
		this.deadlines = inboxes.transactional("deadlines", Integer.class,
				(timer) -> jdbc.update(RELEASE_SEAT, timer.key(), timer.message()));
	}

	public static void main(String[] args) {
		// a benchmark that is killed cannot stop its instances
		ProcessHandle.current().parent().orElseThrow().onExit().thenRun(() -> Runtime.getRuntime().halt(1));
		SpringApplication.run(SaleApplication.class, args);
	}

	@PostMapping("/sm/{concert}/{buyer}")
	int withSm(@ShardKey @PathVariable String concert, @PathVariable String buyer) {
		return this.sold.invoke(concert, (entry) -> {
			int seat = Objects.requireNonNullElse(entry.getValue(), 0) + 1;
			entry.setValue(seat);
			hold(concert, seat, buyer);
			return seat;
		});
	}

	@PostMapping("/sm-rows/{concert}/{buyer}")
	int withRows(@ShardKey @PathVariable String concert, @PathVariable String buyer) {
		return this.concerts.update(concert, (old) -> {
			int seat = old.sold() + 1;
			hold(concert, seat, buyer);
			return new Concert(seat);
		}).sold();
	}

	private void hold(String concert, int seat, String buyer) {
		this.holds.send(concert, new Hold(seat, buyer));
		this.deadlines.schedule(concert, "seat-" + seat, seat, Instant.now().plus(Duration.ofHours(1)));
	}

	@Transactional
	@PostMapping("/row-lock/{concert}/{buyer}")
	int withRowLock(@PathVariable String concert, @PathVariable String buyer) {
		int seat = this.jdbc.queryForObject(LOCK_CONCERT, Integer.class, concert) + 1;
		this.jdbc.update(SET_SOLD, seat, concert);
		this.jdbc.update(HOLD_SEAT, buyer, concert, seat);
		return seat;
	}

	@PostMapping("/skip-locked/{concert}/{buyer}")
	int withSkipLocked(@PathVariable String concert, @PathVariable String buyer) {
		return this.jdbc.queryForObject(HOLD_ANY_FREE_SEAT, Integer.class, buyer, concert);
	}

	record Concert(int sold) {
	}

	record Hold(int seat, String buyer) {
	}

}
