package dev.sm.internal.message;

import java.util.List;
import java.util.Map;

import dev.sm.fixture.Baggage;
import dev.sm.internal.message.table.Address;
import dev.sm.internal.message.table.FixedShard;
import dev.sm.internal.message.table.StoredMessage;
import dev.sm.internal.ownership.TestShard;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/** What is stored of tracing baggage, which a client may have chosen. */
class MessageObservationsTests {

	private final Baggage baggage = new Baggage();

	private final MessageObservations observations = new MessageObservations(this.baggage.registry());

	@ParameterizedTest
	@ValueSource(strings = { "a\ntenant:other", "a\rtenant:other", "tenant:other" })
	void aFieldCannotForgeAnother(String text) {
		sendAndReceive(Map.of(text, text));
		assertThat(this.baggage.received("tenant")).isNull();
		assertThat(this.baggage.received(text)).isEqualTo(text);
	}

	@Test
	void theStoredTextHasOnlyCharactersThatEachDatabaseTakes() {
		assertThat(sendAndReceive(Map.of("note", "\0 100% ü+"))).matches("\\p{Graph}+\\s*");
		assertThat(this.baggage.received("note")).isEqualTo("\0 100% ü+");
	}

	@Test
	void aFieldThatDoesNotFitIsLeftOut() {
		assertThat(sendAndReceive(Map.of("note", "x".repeat(70_000), "traceparent", "00-a"))).hasSizeLessThan(65_536);
		assertThat(this.baggage.received("note")).isNull();
		assertThat(this.baggage.received("traceparent")).isEqualTo("00-a");
	}

	/** Returns what is stored in between. */
	private String sendAndReceive(Map<String, String> fields) {
		this.baggage.send(fields);
		StringBuilder headers = new StringBuilder();
		this.observations.observeSend(new Address("mails", "ada", "hash", FixedShard.of("ada", 1), null),
				headers::append);
		String stored = headers.toString();
		Shard shard = TestShard.held("0");
		StoredMessage message = new StoredMessage("mails", "hash", 1, "id", "ada", null, 0, 0, 0, false, 0, new byte[0],
				stored, "", "", 0);
		this.observations.startRun("mails", List.of(message), shard).stop();
		return stored;
	}

}
