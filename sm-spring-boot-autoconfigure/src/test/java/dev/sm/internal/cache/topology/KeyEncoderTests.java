package dev.sm.internal.cache.topology;

import java.nio.charset.StandardCharsets;

import dev.sm.internal.cache.KeyText;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Keys as users, nodes and the continuum see them.
 */
class KeyEncoderTests {

	private final KeyEncoder keys = new KeyEncoder("app:");

	@Test
	void prefixIsPutBeforeAndTakenOff() {
		byte[] stored = this.keys.encode("grün");
		assertThat(new String(stored, StandardCharsets.UTF_8)).isEqualTo("app:grün");
		assertThat(this.keys.user(stored)).isEqualTo("grün");
	}

	@Test
	void keysOfOthersAreNone() {
		assertThat(this.keys.user("other:k".getBytes(StandardCharsets.UTF_8))).isNull();
		assertThat(this.keys.user(new byte[] { 'a', 'p', 'p', ':', (byte) 0xff })).isNull();
	}

	@Test
	void replacementCharacterIsACharacter() {
		assertThat(this.keys.user(this.keys.encode("\uFFFD"))).isEqualTo("\uFFFD");
	}

	@Test
	void nullIsRefused() {
		assertThatIllegalArgumentException().isThrownBy(() -> this.keys.encode(null)).withMessageContaining("null");
	}

	@Test
	void halfASurrogatePairIsRefused() {
		assertThat(this.keys.encode("a\uD83C\uDF3F")).hasSize(9);
		assertThatIllegalArgumentException().isThrownBy(() -> this.keys.encode("a\uD83Cb"))
			.withMessageContaining("index 1");
		assertThatIllegalArgumentException().isThrownBy(() -> this.keys.encode("a\uDF3F"));
		assertThatIllegalArgumentException().isThrownBy(() -> this.keys.encode("a\uD83C"));
	}

	@Test
	void longKeyIsRefusedAndNotReportedInFull() {
		String longest = "x".repeat(KeyEncoder.MAX_BYTES - 4);
		assertThat(this.keys.encode(longest)).hasSize(KeyEncoder.MAX_BYTES);
		assertThatIllegalArgumentException().isThrownBy(() -> this.keys.encode(longest + "x"))
			.withMessageContaining("65536")
			.satisfies((ex) -> assertThat(ex.getMessage()).hasSizeLessThan(200));
	}

	@Test
	void messagesShowKeysOnOneShortLine() {
		assertThat(KeyText.abbreviate("a\nb")).isEqualTo("a?b");
		assertThat(KeyText.abbreviate("x".repeat(100))).isEqualTo("x".repeat(64) + "...");
	}

}
