package dev.sm.internal.services.keyvalue;

import dev.sm.internal.coordination.local.LocalCoordinationStore;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

import org.springframework.web.server.ResponseStatusException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class KeyWatchesTests {

	@Test
	void endWhenTheApplicationStops() {
		try (LocalCoordinationStore store = LocalCoordinationStore.shared("stopped-watches")) {
			KeyWatches watches = new KeyWatches(store);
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

	@Test
	void thereAreSoManyAndNoMore() {
		try (LocalCoordinationStore store = LocalCoordinationStore.shared("watches")) {
			KeyWatches watches = new KeyWatches(store);
			for (int i = 0; i < 200; i++) {
				assertThat(watches.open("/k", null)).isNotNull();
			}
			assertThatExceptionOfType(ResponseStatusException.class).isThrownBy(() -> watches.open("/k", null))
				.withMessageContaining("there are 200 watches already")
				.satisfies((ex) -> assertThat(ex.getStatusCode().value()).isEqualTo(503));
		}
	}

}
