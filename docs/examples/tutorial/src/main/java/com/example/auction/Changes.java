package com.example.auction;

import dev.sm.call.ShardKey;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

import org.springframework.stereotype.Component;
import org.springframework.transaction.event.TransactionalEventListener;

// tag::changes[]
@Component
class Changes {

	private final Sinks.Many<String> items = Sinks.many().multicast().directBestEffort();

	@TransactionalEventListener
	synchronized void announce(Auctions.Changed event) {
		this.items.tryEmitNext(event.item());
	}

	/** Emits now, and after each change. */
	Flux<String> of(@ShardKey(idempotent = true) String item) {
		return this.items.asFlux().filter(item::equals).mergeWith(Flux.just(item)).onBackpressureLatest();
	}

}
// end::changes[]
