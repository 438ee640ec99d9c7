package dev.sm.system.ledger;

import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;

import dev.sm.call.ShardKey;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedRows;
import dev.sm.state.KeyedStates;
import dev.sm.system.ledger.Event.Groups;
import dev.sm.system.ledger.Wallets.Booking;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import org.jspecify.annotations.Nullable;

import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Takes payments as the {@link Wallets} do, but into hot rows of the application's own
 * table, which the {@link Clerk} also writes. Each write takes its row's next number, and
 * leaves a line with that number in a second table.
 */
@Profile("!upgrade")
@Import(Tills.Api.class)
class Tills implements AutoCloseable {

	/** The number of rows that {@link Tables} creates. */
	static final int ROWS = 3;

	static final String GROUP_SIZE = "sm.state.rows.group.size";

	private static final String ADD_LINE = "insert into till_line (till, number, amount, payment, booking) values (?, ?, ?, ?, ?)";

	private final KeyedRows<Till> tills;

	private final Inbox<Line> lines;

	private final MeterRegistry meters;

	private final Journal journal;

	Tills(KeyedStates states, Inboxes inboxes, JdbcTemplate jdbc, MeterRegistry meters, Journal journal) {
		this.tills = states.rows("till", "id", Till.class);
		this.lines = inboxes.batched("till-lines", Line.class,
				(batch) -> jdbc.batchUpdate(ADD_LINE, batch.stream().map(Tills::columns).toList()));
		this.meters = meters;
		this.journal = journal;
	}

	Booking pay(@ShardKey(idempotent = true) String till, int id) {
		return this.tills.invokeOnce(till, Integer.toString(id), "pay", Booking.class, (entry) -> book(entry, id));
	}

	/** Refuses some payments at random. A refusal stores a receipt, but no value. */
	private Booking book(Map.Entry<String, Till> entry, int id) {
		Booking booking = Booking.random(id);
		if (booking.accepted()) {
			long amount = ThreadLocalRandom.current().nextLong(1, 100);
			Till next = new Till(entry.getValue().credits() + amount, entry.getValue().writes() + 1);
			entry.setValue(next);
			this.lines.send(entry.getKey(), new Line(next.writes(), amount, booking));
		}
		return booking;
	}

	private static Object[] columns(Delivery<Line> delivery) {
		Line line = delivery.message();
		return new Object[] { delivery.key(), line.number(), line.amount(), line.booking().id(),
				line.booking().number().toString() };
	}

	/** Records the groups of this process. {@link Cluster} gives the meter its bucket. */
	@Override
	public void close() {
		for (DistributionSummary sizes : this.meters.find(GROUP_SIZE).summaries()) {
			HistogramSnapshot all = sizes.takeSnapshot();
			long single = (long) all.histogramCounts()[0].count();
			this.journal.add(new Groups(Journal.now(), single, all.count() - single));
		}
	}

	@RestController
	@Profile("!upgrade")
	record Api(Tills tills) {

		/** A failure has an empty body, so that the log gets no stack trace for each. */
		@PostMapping("/tills/{till}/{id}")
		Booking pay(@PathVariable String till, @PathVariable int id) {
			try {
				return this.tills.pay(till, id);
			}
			catch (RuntimeException ex) {
				return null;
			}
		}

	}

	/** The columns of a row. */
	record Till(long credits, long writes) {
	}

	/**
	 * One write of a till.
	 *
	 * @param number the till's count of writes after this one
	 * @param booking {@code null} for a write of the {@link Clerk}
	 */
	record Line(long number, long amount, @Nullable Booking booking) {
	}

}
