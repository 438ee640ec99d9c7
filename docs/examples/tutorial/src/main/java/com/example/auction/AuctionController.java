package com.example.auction;

import java.time.Duration;
import java.time.Instant;

import dev.sm.routing.ShardOwner;
import dev.sm.routing.ShardRouter;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.util.retry.Retry;

import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

@RestController
@RequestMapping("/auctions/{item}")
class AuctionController {

	private final Sinks.Empty<Void> stopping = Sinks.empty();

	private final Auctions auctions;

	private final Changes changes;

	private final ShardRouter router;

	AuctionController(Auctions auctions, Changes changes, ShardRouter router) {
		this.auctions = auctions;
		this.changes = changes;
		this.router = router;
	}

	@PostMapping("/timer")
	void setTimer(@PathVariable String item, @RequestParam long seconds) {
		this.auctions.openUntil(item, Instant.now().plusSeconds(seconds));
	}

	@PostMapping("/bids")
	void bid(@PathVariable String item, @RequestParam String bidder, @RequestParam long price) {
		this.auctions.bid(item, bidder, price);
	}

	// tag::watch[]
	@GetMapping(produces = MediaType.TEXT_EVENT_STREAM_VALUE)
	Flux<View> watch(@PathVariable String item) {
		return this.changes.of(item)
			.publishOn(Schedulers.boundedElastic(), 1) // because show blocks
			.map((changed) -> new View(this.auctions.show(item), ownerOf(item)))
			.retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(200)))
			.takeUntilOther(this.stopping.asMono());
	}
	// end::watch[]

	/** A graceful shutdown would otherwise wait for streams that never end. */
	@EventListener(ContextClosedEvent.class)
	void endStreams() {
		this.stopping.tryEmitEmpty();
	}

	/** Only for the page to show. Calls find the owner by themselves. */
	private String ownerOf(String item) {
		return this.router.ownerOfKey(item).map(ShardOwner::participantId).orElse("nobody");
	}

	record View(Auction auction, String owner) {
	}

}
