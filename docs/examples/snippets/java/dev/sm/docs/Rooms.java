package dev.sm.docs;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import dev.sm.call.OwnerUnavailableException;
import dev.sm.call.ShardKey;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;
import reactor.util.retry.Retry;

import org.springframework.http.MediaType;
import org.springframework.stereotype.Service;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

// tag::stream[]
@Service
class Rooms {

	private final Map<String, Sinks.Many<String>> rooms = new ConcurrentHashMap<>();

	synchronized void say(@ShardKey String room, String line) {
		sink(room).tryEmitNext(line);
	}

	Flux<String> listen(@ShardKey(idempotent = true) String room) {
		return sink(room).asFlux();
	}

	private Sinks.Many<String> sink(String room) {
		return this.rooms.computeIfAbsent(room, (absent) -> Sinks.many().multicast().directBestEffort());
	}

}

@RestController
record RoomController(Rooms rooms) {

	@GetMapping(path = "/rooms/{room}", produces = MediaType.TEXT_EVENT_STREAM_VALUE)
	Flux<String> listen(@PathVariable String room) {
		return this.rooms.listen(room)
			.retryWhen(Retry.fixedDelay(Long.MAX_VALUE, Duration.ofMillis(200))
				.filter(OwnerUnavailableException.class::isInstance));
	}

}
// end::stream[]
