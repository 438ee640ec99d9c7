package com.example.auction;

import java.time.Instant;
import java.util.function.UnaryOperator;

import dev.sm.call.ShardKey;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;

import org.springframework.context.ApplicationEventPublisher;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

// tag::auctions[]
@Service
class Auctions {

	private final KeyedState<Auction> auctions;

	private final Inbox<String> closings;

	private final ApplicationEventPublisher events;

	Auctions(KeyedStates states, Inboxes inboxes, ApplicationEventPublisher events) {
		this.auctions = states.durable("auctions", Auction.class);
		this.closings = inboxes.transactional("closings", String.class, (timer) -> change(timer.key(), Auction::close));
		this.events = events;
	}

	@Transactional
	void openUntil(@ShardKey String item, Instant time) {
		change(item, (auction) -> auction.openUntil(time));
		this.closings.schedule(item, "close", time);
	}

	@Transactional
	void bid(@ShardKey String item, String bidder, long price) {
		change(item, (auction) -> auction.bid(bidder, price));
	}

	Auction show(@ShardKey(idempotent = true) String item) {
		return Auction.orNew(this.auctions.get(item));
	}

	private void change(String item, UnaryOperator<Auction> rule) {
		this.auctions.update(item, (stored) -> rule.apply(Auction.orNew(stored)));
		this.events.publishEvent(new Changed(item));
	}

	record Changed(String item) {
	}

}
// end::auctions[]
