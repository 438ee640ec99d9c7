package dev.sm.docs;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sm.call.ShardKey;
import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.handler.ShardIds;
import dev.sm.message.Delivery;
import dev.sm.message.Inbox;
import dev.sm.message.Inboxes;
import dev.sm.state.KeyedObjects;
import dev.sm.state.KeyedState;
import dev.sm.state.KeyedStates;

import org.springframework.stereotype.Service;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The ticket shop of operations.md, with the faults that incident.py looks into. */
@Service
class Tickets {

	private final KeyedState<Concert> concerts;

	/** Copies of the values, which a repair must close. */
	private final KeyedObjects<String> posters;

	private final Inbox<Order> expiries;

	private final Inbox<Order> refunds;

	private volatile boolean providerIsDown = true;

	Tickets(KeyedStates states, Inboxes inboxes) {
		this.concerts = states.durable("concerts", Concert.class);
		states.writeBehind("visits", Long.class);
		this.posters = states.live("posters", (key) -> String.valueOf(this.concerts.get(key)), Duration.ofHours(1));
		this.expiries = inboxes.atLeastOnce("expiries", Order.class, (timer) -> work(2000));
		this.refunds = inboxes.atLeastOnce("refunds", Order.class, this::pay);
	}

	void announce(@ShardKey String concert, String title, int seats) {
		this.concerts.update(concert, (old) -> new Concert(9007199254740993L, title, new BigDecimal("19.90"), seats));
	}

	String poster(@ShardKey String concert) {
		return this.posters.invoke(concert, (poster) -> poster);
	}

	void reserve(@ShardKey String concert, int millis) {
		work(millis);
	}

	void expire(String concert, String timer, String customer, int seconds) {
		this.expiries.schedule(concert, timer, new Order(customer, null), Instant.now().plusSeconds(seconds));
	}

	void cancel(String concert, String timer) {
		this.expiries.cancel(concert, timer);
	}

	void refund(String key, String customer, String defect) {
		this.refunds.send(key, new Order(customer, defect));
	}

	void repairProvider() {
		this.providerIsDown = false;
	}

	private void pay(Delivery<Order> refund) {
		if (refund.message().defect() != null) {
			throw new IllegalArgumentException(refund.message().defect());
		}
		if (this.providerIsDown) {
			throw new IllegalStateException("The payment provider does not answer");
		}
	}

	private static void work(int millis) {
		try {
			Thread.sleep(millis);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	record Concert(long id, String title, BigDecimal price, int seats) {
	}

	record Order(String customer, @JsonInclude(JsonInclude.Include.NON_NULL) String defect) {
	}

	@RestController
	record Counter(Tickets tickets) {

		@GetMapping("/reserve")
		void reserve(String concert, int millis) {
			this.tickets.reserve(concert, millis);
		}

	}

	/** A second service, whose keys are the ids of its shards. */
	@ShardHandler("gates")
	static class Gates {

		Gates(KeyedStates states) {
			states.forService("gates").writeBehind("entries", Long.class);
		}

		@ShardIds
		List<String> ids() {
			return List.of("north/1", "south/1");
		}

		@OnShardAdd
		void open() {
		}

	}

}
