package dev.sm.internal.cache.command;

import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import dev.sm.internal.cache.KeyText;
import dev.sm.internal.cache.PoolSettingsBuilder;
import dev.sm.internal.cache.ValueSettings;
import dev.sm.internal.cache.json.JsonCacheCodec;
import dev.sm.json.ValueMapper;
import org.junit.jupiter.api.Test;

import org.springframework.dao.InvalidDataAccessApiUsageException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Values and their bytes.
 */
class ValueSerializerTests {

	private final ValueSerializer json = new ValueSerializer(
			new JsonCacheCodec(new ValueMapper(ValueMapper.builder().build())), PoolSettingsBuilder.VALUES);

	private final ValueSerializer plain = new ValueSerializer(new PlainCodec(), PoolSettingsBuilder.VALUES);

	@Test
	void wholeNumbersAreDigitsWhateverTheCodec() {
		for (ValueSerializer values : List.of(this.json, this.plain)) {
			assertThat(text(values.encode("k", -5L))).isEqualTo("-5");
			assertThat(values.<Long>decode("k", bytes("12"), Long.class)).isEqualTo(12L);
			assertThat(values.<Integer>decode("k", bytes("12"), int.class)).isEqualTo(12);
		}
	}

	@Test
	void textThatIsCutInsideACharacterIsRefused() {
		String emoji = Character.toString(0x1F600);
		assertThat(this.json.encode("k", emoji)).hasSize(4);
		assertThatExceptionOfType(CacheCodecException.class)
			.isThrownBy(() -> this.json.encode("k", emoji.substring(0, 1)))
			.withMessageContaining("half a surrogate pair");
	}

	@Test
	void valueAboveTheDefaultLimitIsRefusedAndAStoredOneStaysReadable() {
		byte[] large = new byte[(64 << 20) + 1];
		assertThatExceptionOfType(InvalidDataAccessApiUsageException.class)
			.isThrownBy(() -> this.plain.encode("k", large))
			.withMessageContainingAll("67108865 bytes", "'values.max-size' is 67108864");
		assertThat(this.plain.<byte[]>decode("k", large, byte[].class).length).isEqualTo(large.length);
		ValueSerializer raised = new ValueSerializer(new PlainCodec(), new ValueSettings(large.length, null));
		assertThat(raised.encode("k", large).length).isEqualTo(large.length);
	}

	@Test
	void plainCodecKnowsNumbersAndBooleans() {
		assertThat(this.plain.<Double>decode("k", this.plain.encode("k", 1.5), Double.class)).isEqualTo(1.5);
		assertThat(this.plain.<BigDecimal>decode("k", this.plain.encode("k", new BigDecimal("1.20")), BigDecimal.class))
			.isEqualTo("1.20");
		assertThat(this.plain.<Boolean>decode("k", this.plain.encode("k", true), Boolean.class)).isTrue();
	}

	@Test
	void plainCodecNamesTheLibraryThatIsMissing() {
		assertThatExceptionOfType(CacheCodecException.class).isThrownBy(() -> this.plain.encode("k", Duration.ZERO))
			.withMessageContainingAll(KeyText.of("k"), "java.time.Duration", "spring-boot-starter-jackson");
		assertThatExceptionOfType(CacheCodecException.class)
			.isThrownBy(() -> this.plain.decode("k", bytes("x"), Duration.class))
			.withMessageContainingAll(KeyText.of("k"), "java.time.Duration", "spring-boot-starter-jackson");
	}

	@Test
	void plainCodecDoesNotReportWhatItCannotRead() {
		assertThatExceptionOfType(CacheCodecException.class)
			.isThrownBy(() -> this.plain.decode("k", bytes("secret"), Boolean.class))
			.withMessageContainingAll(KeyText.of("k"), "java.lang.Boolean")
			.satisfies((ex) -> assertThat(ex).hasMessageNotContaining("secret"));
	}

	@Test
	void numberThatIsNotDigitsIsLeftToTheCodec() {
		assertThat(this.json.<Long>decode("k", bytes(" 12 "), Long.class)).isEqualTo(12L);
		assertThatExceptionOfType(CacheCodecException.class)
			.isThrownBy(() -> this.json.decode("k", bytes("99999999999999999999"), Long.class));
	}

	@Test
	void jsonNullIsNoValue() {
		assertThatExceptionOfType(CacheCodecException.class)
			.isThrownBy(() -> this.json.decode("k", bytes("null"), List.class))
			.withMessageContaining("null");
	}

	@Test
	void codecThatThrowsAnythingIsACodecFailure() {
		ValueSerializer broken = new ValueSerializer(new CacheCodec() {

			@Override
			public byte[] encode(Object value) {
				throw new IllegalStateException("value is " + value);
			}

			@Override
			public <T> T decode(byte[] bytes, Type type) {
				throw new IllegalStateException("bytes are " + text(bytes));
			}

		}, PoolSettingsBuilder.VALUES);
		assertThatExceptionOfType(CacheCodecException.class).isThrownBy(() -> broken.encode("k", true))
			.withMessageContainingAll(KeyText.of("k"), "IllegalStateException")
			.satisfies((ex) -> assertThat(ex).hasMessageNotContaining("true"));
		assertThatExceptionOfType(CacheCodecException.class)
			.isThrownBy(() -> broken.decode("k", bytes("secret"), List.class))
			.satisfies((ex) -> assertThat(ex).hasMessageNotContaining("secret"))
			.withNoCause();
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	private static String text(byte[] bytes) {
		return new String(bytes, StandardCharsets.UTF_8);
	}

}
