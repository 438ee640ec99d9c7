package dev.sm.internal.backplane.connection;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class LinkTests {

	private final LocalConnections local = new LocalConnections(new Object(), () -> 0, Runnable::run, (key) -> {
	});

	private final Link link = new Link(null, this.local, (sending) -> {
	});

	@Test
	void manyLocationsAreSplitAndOnlyTheLastEnvelopeAnswersTheSync() throws IOException {
		List<String> keys = IntStream.range(0, 3000).mapToObj("%01000d"::formatted).toList();
		keys.forEach((key) -> this.local.open(key, (command) -> {
		}));
		while (!this.link.clock.isKnown(0)) {
			this.link.clock.sample(0, 0, 0);
		}
		this.link.tick(0);
		this.link.onDelivered(this.link.takeNextEnvelope("self", 1, 0, 0));
		Link other = new Link(null, this.local, (sending) -> {
		});
		this.link.receive(new Envelope("other", 1, false, 5, 0, Map.of(), List.of(), List.of()));
		List<Long> answers = new ArrayList<>();
		for (long sequence = 2; this.link.keepSendingOrBecomeIdle(); sequence++) {
			Envelope envelope = this.link.takeNextEnvelope("self", sequence, 0, 0);
			assertThat(envelope.encode(0).length).isLessThan(1_100_000);
			other.receive(envelope);
			answers.add(other.syncAnswer());
		}
		assertThat(answers).containsExactly(0L, 0L, 5L);
		assertThat(other.keys().size()).isEqualTo(keys.size());
	}

}
