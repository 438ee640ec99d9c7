package dev.sm.docs;

import java.time.Clock;
import java.time.Duration;

import dev.sm.call.ShardKey;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;
import org.jspecify.annotations.Nullable;

import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class Orders {

	private final KeyedState<Status> orders;

	private final Inbox<String> timeouts;

	private final Inbox<String> mails;

	private final Clock clock;

	Orders(KeyedStates states, Inboxes inboxes, Mailer mailer, Clock clock) {
		this.orders = states.durable("orders", Status.class);
		this.timeouts = inboxes.transactional("timeouts", String.class, this::expire);
		this.mails = inboxes.atLeastOnce("mails", String.class, (mail) -> mailer.send(mail.key(), mail.message()));
		this.clock = clock;
	}

	@Transactional
	void place(@ShardKey String order, String customer) {
		this.orders.update(order, (none) -> Status.OPEN);
		this.timeouts.schedule(order, customer, this.clock.instant().plus(Duration.ofMinutes(30)));
	}

	@Transactional
	@Nullable Status pay(@ShardKey String order) {
		// cancel returns false if the order has expired
		return this.orders.update(order, (old) -> this.timeouts.cancel(order) ? Status.PAID : old);
	}

	private void expire(Delivery<String> timer) { // at the owner, in a transaction
		this.orders.update(timer.key(), (old) -> Status.EXPIRED);
		this.mails.send(timer.message(), "Your order " + timer.key() + " has expired");
	}

	enum Status {

		OPEN, PAID, EXPIRED

	}

	interface Mailer {

		void send(String customer, String text);

	}

}
