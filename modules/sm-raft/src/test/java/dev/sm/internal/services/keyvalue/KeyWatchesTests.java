package dev.sm.internal.services.keyvalue;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

import dev.sm.internal.coordination.local.LocalCoordinationStore;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class KeyWatchesTests {

	@Test
	void endWhenTheApplicationStops() {
		try (LocalCoordinationStore store = LocalCoordinationStore.shared("stopped-watches")) {
			KeyWatches watches = new KeyWatches(store, Duration.ofDays(1));
			var stream = watches.open("/k", null);
			watches.stop();
			Awaitility.await()
				.untilAsserted(() -> assertThatExceptionOfType(IllegalStateException.class)
					.isThrownBy(() -> stream.send("more")));
			assertThatExceptionOfType(ResponseStatusException.class).isThrownBy(() -> watches.open("/k", null));
			watches.start();
			assertThat(watches.open("/k", null)).isNotNull();
		}
	}

	/** A completed emitter fails at the next write, as a closed connection does. */
	@Test
	void closedWatchesOfKeysThatNeverChangeMakeRoom() {
		try (LocalCoordinationStore store = LocalCoordinationStore.shared("closed-watches")) {
			KeyWatches watches = new KeyWatches(store, Duration.ofMillis(20));
			// From the present revision on, there is nothing to write but heartbeats.
			long revision = store.list("/k").toCompletableFuture().join().revision();
			List<SseEmitter> streams = Stream.generate(() -> watches.open("/k", revision)).limit(200).toList();
			assertThatExceptionOfType(ResponseStatusException.class).isThrownBy(() -> watches.open("/k", revision));
			streams.forEach(SseEmitter::complete);
			Awaitility.await().ignoreExceptions().until(() -> watches.open("/k", null) != null);
			watches.stop();
		}
	}

	@Test
	void thereAreSoManyAndNoMore() {
		try (LocalCoordinationStore store = LocalCoordinationStore.shared("watches")) {
			KeyWatches watches = new KeyWatches(store, Duration.ofDays(1));
			for (int i = 0; i < 200; i++) {
				assertThat(watches.open("/k", null)).isNotNull();
			}
			assertThatExceptionOfType(ResponseStatusException.class).isThrownBy(() -> watches.open("/k", null))
				.withMessageContaining("there are 200 watches already")
				.satisfies((ex) -> assertThat(ex.getStatusCode().value()).isEqualTo(503));
		}
	}

}
