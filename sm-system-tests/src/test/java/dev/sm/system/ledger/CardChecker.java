package dev.sm.system.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import dev.sm.system.ledger.Cards.WithPoints.Card;
import dev.sm.system.ledger.Checker.Violation;
import tools.jackson.databind.JsonNode;

import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Checks that no change of the release has lost the content of a field of the
 * {@link Cards}. An award commits together with its point and its voucher, so the sums
 * also agree after a fault that loses updates.
 *
 * @param durable the stored values of the durable state, by their keys
 * @param writeBehind those of the write-behind state
 * @param waitingVouchers how many vouchers are still waiting for a release that can read
 * them
 */
record CardChecker(Map<String, Card> durable, Map<String, Card> writeBehind, long waitingVouchers) {

	static CardChecker of(JdbcTemplate jdbc) {
		return new CardChecker(Tables.state(jdbc, Cards.DURABLE, CardChecker::card),
				Tables.state(jdbc, Cards.WRITE_BEHIND, CardChecker::card),
				jdbc.queryForObject("select count(*) from sm_message where inbox = ?", Long.class, Cards.INBOX));
	}

	private static Card card(byte[] json) {
		JsonNode card = Journal.JSON.readTree(json);
		return new Card(card.get("awards").asLong(), card.get("redeemed").asLong(), card.get("laterStamps").asLong(),
				card.path("points").asLong(0));
	}

	List<Violation> check() {
		List<Violation> violations = new ArrayList<>();
		Stream.concat(this.durable.entrySet().stream(), this.writeBehind.entrySet().stream())
			.filter((entry) -> entry.getValue().points() != entry.getValue().awards())
			.forEach((entry) -> violations
				.add(new Violation(Guarantee.S10, entry.getKey(), "points were lost: " + entry.getValue())));
		long sent = this.durable.values().stream().mapToLong(Card::awards).sum();
		long redeemed = this.durable.values().stream().mapToLong(Card::redeemed).sum();
		if (sent != redeemed + this.waitingVouchers) {
			violations.add(new Violation(Guarantee.S10, Cards.INBOX,
					"of %d bonuses, %d have arrived and %d wait".formatted(sent, redeemed, this.waitingVouchers)));
		}
		return violations;
	}

	/** Whether the release without points has updated cards of both kinds with some. */
	boolean releasesHaveMet() {
		return Stream.of(this.durable, this.writeBehind)
			.allMatch((cards) -> cards.values().stream().anyMatch((card) -> card.laterStamps() > 0));
	}

}
