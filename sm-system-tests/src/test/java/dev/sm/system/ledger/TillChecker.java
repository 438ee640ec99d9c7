package dev.sm.system.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;

import dev.sm.system.ledger.Checker.Violation;
import dev.sm.system.ledger.Tills.Line;
import dev.sm.system.ledger.Tills.Till;
import dev.sm.system.ledger.Wallets.Booking;
import dev.sm.system.ledger.Wallets.Wallet;

import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;

/**
 * Checks that each write of the {@link Tills} has seen the one before, and that each row
 * is the sum of its lines. No fault excuses anything, because a failover that loses a
 * write loses its line or message too. Their payments are checked as those of wallets.
 *
 * @param tills the rows at the end of the run
 * @param lines those of each till, in the order of their numbers
 */
record TillChecker(List<Event> history, Map<String, Till> tills, Map<String, List<Line>> lines) {

	private static final String TILLS = "select id, credits, writes from till";

	private static final String LINES = "select till, number, amount, payment, booking from till_line order by number";

	static TillChecker of(List<Event> history, JdbcTemplate jdbc) {
		Map<String, Till> tills = new TreeMap<>();
		jdbc.query(TILLS,
				(RowCallbackHandler) (row) -> tills.put(row.getString(1), new Till(row.getLong(2), row.getLong(3))));
		MultiValueMap<String, Line> lines = new LinkedMultiValueMap<>();
		jdbc.query(LINES, (RowCallbackHandler) (row) -> {
			String number = row.getString(5);
			Booking booking = (number != null) ? new Booking(row.getInt(4), true, UUID.fromString(number)) : null;
			lines.add(row.getString(1), new Line(row.getLong(2), row.getLong(3), booking));
		});
		return new TillChecker(history, tills, lines);
	}

	List<Violation> check() {
		List<Violation> violations = new ArrayList<>();
		Map<String, Wallet> bookings = new TreeMap<>();
		this.tills.forEach((key, till) -> {
			List<Line> lines = this.lines.getOrDefault(key, List.of());
			violations.addAll(checkWrites(key, till, lines));
			bookings.put(key, new Wallet(lines.stream().map(Line::booking).filter(Objects::nonNull).toList()));
		});
		violations.addAll(new PaymentChecker(Payers.Payee.TILLS.select(this.history), bookings).check());
		return violations;
	}

	private static List<Violation> checkWrites(String key, Till stored, List<Line> lines) {
		List<Violation> violations = new ArrayList<>();
		Line previous = new Line(0, 0, null);
		for (Line line : lines) {
			if (line.number() != previous.number() + 1) {
				violations.add(new Violation(Guarantee.S9, key, line + " does not follow " + previous));
			}
			previous = line;
		}
		Till expected = new Till(lines.stream().mapToLong(Line::amount).sum(), lines.size());
		if (!stored.equals(expected)) {
			violations
				.add(new Violation(Guarantee.S9, key, "the row is " + stored + ", but its lines give " + expected));
		}
		return violations;
	}

	/** Returns who has written each line. */
	List<String> writers() {
		return this.lines.values()
			.stream()
			.flatMap(List::stream)
			.map((line) -> (line.booking() != null) ? "sm" : "SQL")
			.toList();
	}

}
