package dev.sm.internal.message;

import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import dev.sm.internal.message.table.StoredMessage;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class ReadAheadTests {

	private final List<String> keys = IntStream.range(0, 60).mapToObj((n) -> "key" + n).toList();

	private int queries;

	private long now;

	private final ReadAhead readAhead = new ReadAhead((hashes, limit) -> {
		this.queries++;
		return new ReadAhead.Read(0,
				hashes.stream().collect(Collectors.toMap((hash) -> hash, (hash) -> List.of(row(hash)))));
	}, () -> this.now);

	@Test
	void oneQueryServesEachOfTheNextKeysOnce() {
		assertThat(IntStream.range(0, 60).filter(this::isServed)).hasSize(48).doesNotContain(7, 8);
		assertThat(isServed(49)).isFalse();
		assertThat(this.queries).isOne();
	}

	@Test
	void keyWithANewRowIsReadAgain() {
		isServed(0);
		this.readAhead.forget("key1");
		assertThat(isServed(1)).isFalse();
		assertThat(isServed(2)).isTrue();
	}

	@Test
	void oldRowsAreNotUsed() {
		isServed(0);
		this.now += Duration.ofSeconds(1).toNanos();
		assertThat(isServed(1)).isFalse();
	}

	private boolean isServed(int key) {
		return this.readAhead.take(this.keys.get(key), this.keys.stream().skip(key + 1L)).get().isPresent();
	}

	/** Key 7 has a timer, and key 8 a message that has failed. */
	private static StoredMessage row(String hash) {
		return new StoredMessage("mails", hash, hash.equals("key7") ? -1 : 1, "id", hash, null, 0, 0,
				hash.equals("key8") ? 1 : 0, false, 0, new byte[0], "", "", "", 0);
	}

}
