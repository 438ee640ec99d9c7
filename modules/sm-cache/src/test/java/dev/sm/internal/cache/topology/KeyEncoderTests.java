package dev.sm.internal.cache.topology;

import java.nio.charset.StandardCharsets;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Keys as users, nodes and the continuum see them.
 */
class KeyEncoderTests {

	private final KeyEncoder keys = new KeyEncoder("app:", NestedPools.NONE);

	@Test
	void prefixIsPutBeforeAndTakenOff() {
		byte[] stored = this.keys.encode("grün");
		assertThat(new String(stored, StandardCharsets.UTF_8)).isEqualTo("app:grün");
		assertThat(this.keys.decode(stored)).asString(StandardCharsets.UTF_8).isEqualTo("grün");
	}

	@Test
	void keysOfOthersAreNone() {
		assertThat(this.keys.decode("other:k".getBytes(StandardCharsets.UTF_8))).isNull();
		assertThat(new KeyEncoder("", NestedPools.NONE).decode("sm:lease:k".getBytes(StandardCharsets.UTF_8))).isNull();
	}

	@Test
	void binaryKeyComesBackAndIsNoText() {
		byte[] key = { 0, (byte) 0xff };
		assertThat(this.keys.decode(this.keys.encode(key))).isEqualTo(key);
		assertThat(KeyEncoder.text(key)).isNull();
	}

	@Test
	void replacementCharacterIsACharacter() {
		assertThat(KeyEncoder.text("\uFFFD".getBytes(StandardCharsets.UTF_8))).isEqualTo("\uFFFD");
	}

	@Test
	void nullIsRefused() {
		assertThatIllegalArgumentException().isThrownBy(() -> this.keys.encode((String) null))
			.withMessageContaining("null");
	}

	@Test
	void halfASurrogatePairIsRefused() {
		assertThat(this.keys.encode("a\uD83C\uDF3F")).hasSize(9);
		assertThatIllegalArgumentException().isThrownBy(() -> this.keys.encode("a\uD83Cb"))
			.withMessageContaining("half a surrogate pair");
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

}
