package dev.sm.system.ledger;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

import dev.sm.call.ShardKey;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.jspecify.annotations.Nullable;

import org.springframework.beans.factory.annotation.Value;

/**
 * Loyalty cards, whose classes differ between the two releases of the application. One
 * release has a field more in its state and in its message. Both update the same values,
 * and {@link CardChecker} checks that the content of those fields is never lost.
 */
class Cards {

	static final int KEYS = 8;

	static final String DURABLE = "cards";

	static final String WRITE_BEHIND = "guest-cards";

	static final String INBOX = "vouchers";

	private final BiConsumer<String, String> release;

	Cards(KeyedStates states, Inboxes inboxes, @Value("${ledger.points}") boolean withPoints) {
		this.release = withPoints ? new WithPoints(states, inboxes)::stamp : new WithoutPoints(states, inboxes)::stamp;
	}

	/**
	 * @param friend the card that gets the voucher. Its owner may run the other release
	 */
	CompletableFuture<Void> stamp(@ShardKey String key, String friend) {
		this.release.accept(key, friend);
		return CompletableFuture.completedFuture(null);
	}

	/** The release that awards a point for each stamp, and sends a voucher for it. */
	static final class WithPoints {

		private final KeyedState<Card> durable;

		private final KeyedState<Card> writeBehind;

		private final Inbox<Voucher> vouchers;

		WithPoints(KeyedStates states, Inboxes inboxes) {
			this.durable = states.durable(DURABLE, Card.class);
			this.writeBehind = states.writeBehind(WRITE_BEHIND, Card.class);
			this.vouchers = inboxes.transactional(INBOX, Voucher.class, (delivery) -> this.durable
				.update(delivery.key(), (card) -> Card.orEmpty(card).redeem(delivery.message())));
		}

		void stamp(String key, String friend) {
			this.writeBehind.update(key, (card) -> Card.orEmpty(card).award());
			this.durable.update(key, (card) -> {
				this.vouchers.send(friend, new Voucher("welcome", 1));
				return Card.orEmpty(card).award();
			});
		}

		/**
		 * @param awards how many points were awarded
		 * @param redeemed the sum of the bonuses that have arrived
		 * @param laterStamps how often the other release has updated the card after an
		 * award
		 * @param points the field that the other release lacks
		 */
		record Card(long awards, long redeemed, long laterStamps, long points) {

			static Card orEmpty(@Nullable Card card) {
				return Objects.requireNonNullElse(card, new Card(0, 0, 0, 0));
			}

			Card award() {
				return new Card(this.awards + 1, this.redeemed, this.laterStamps, this.points + 1);
			}

			Card redeem(Voucher voucher) {
				return new Card(this.awards, this.redeemed + voucher.bonus(), this.laterStamps, this.points);
			}

		}

		/**
		 * @param bonus the field that the other release lacks
		 */
		record Voucher(String text, long bonus) {
		}

	}

	/** The release that knows neither points nor bonuses. */
	static final class WithoutPoints {

		private final KeyedState<Card> durable;

		private final KeyedState<Card> writeBehind;

		WithoutPoints(KeyedStates states, Inboxes inboxes) {
			this.durable = states.durable(DURABLE, Card.class);
			this.writeBehind = states.writeBehind(WRITE_BEHIND, Card.class);
			// A voucher that reaches this listener has lost its bonus.
			inboxes.transactional(INBOX, Voucher.class, (delivery) -> {
			});
		}

		void stamp(String key, String friend) {
			this.writeBehind.update(key, Card::stamp);
			this.durable.update(key, Card::stamp);
		}

		record Card(long awards, long redeemed, long laterStamps) {

			static Card stamp(@Nullable Card card) {
				Card old = Objects.requireNonNullElse(card, new Card(0, 0, 0));
				return new Card(old.awards, old.redeemed, old.laterStamps + Long.signum(old.awards));
			}

		}

		record Voucher(String text) {
		}

	}

}
