package dev.sm.internal.json;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.Period;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Currency;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.sm.internal.json.ValueCodec.Usage;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.core.ResolvableType;

import static org.assertj.core.api.Assertions.assertThat;

/** No value of the kinds that the manual allows is refused. */
class GeneratedValuesTests {

	private static final int SEEDS = 200;

	@ParameterizedTest
	@ValueSource(classes = { Scalars.class, Times.class, Order.class, ForTheWeb.class })
	void aValueIsCopiedAndKeepsAnUnknownField(Class<?> type) {
		ValueCodec codec = Codecs.of(type, Usage.STATE);
		for (int seed = 0; seed < SEEDS; seed++) {
			ValueCodec.Copy copy = codec.copy(new RandomValues(seed).next(ResolvableType.forClass(type)));
			assertThat(codec.inspect(copy.json()).hasUnknownFields()).as("seed " + seed).isFalse();
			byte[] stored = Codecs.bytes("{'added':1," + Codecs.text(copy.json()).substring(1));
			ValueCodec.Copy next = codec.copy(codec.read(stored));
			assertThat(codec.inspect(codec.keepUnknownFields(stored, next)).unread()).as("seed " + seed)
				.containsExactly("added");
		}
	}

	record Scalars(boolean flag, byte small, char letter, int count, Long large, float ratio, double rate, String text,
			BigInteger huge, BigDecimal price, UUID id, URI link, Locale locale, Currency currency, Size size,
			byte[] bytes, long[] counts, Object any) {
	}

	record Times(Date date, Instant instant, LocalDate day, LocalTime hour, LocalDateTime time, OffsetDateTime offset,
			ZonedDateTime zoned, ZoneId zone, YearMonth month, Duration duration, Period period) {
	}

	record Order(List<Line> lines, Set<Line> returned, Set<Sku> skus, Map<Sku, List<Payment>> payments,
			Map<Size, Optional<Line>> bySize, SortedMap<LocalDate, BigDecimal> days, Map<String, Object> extras,
			Box<Box<Line>> boxed, Line[] array, Set<String> tags) {

		Order {
			tags = Set.copyOf(tags);
			payments = Map.copyOf(payments);
		}

	}

	@JsonInclude(JsonInclude.Include.NON_DEFAULT)
	record ForTheWeb(@JsonFormat(pattern = "yyyy-MM-dd") Date date, @JsonFormat(pattern = "dd.MM.yy") LocalDate day,
			@JsonFormat(pattern = "HH:mm") Optional<LocalDateTime> time,
			@JsonFormat(pattern = "yyyy", timezone = "UTC") List<Instant> instants,
			@JsonFormat(pattern = "HH:mm Z") ZonedDateTime zoned, String text, Long count) {
	}

	record Box<T>(T content, List<T> more) {
	}

	record Sku(@JsonValue String text) {
	}

	enum Size {

		SMALL, LARGE

	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
	sealed interface Payment {

	}

	record Card(BigDecimal amount, Line paid) implements Payment {
	}

	record Cash() implements Payment {
	}

	static class Entity<I> {

		private I id;

	}

	/** Has no {@code equals}. */
	static class Line extends Entity<UUID> {

		private Set<Long> parts;

		private int quantity = 1;

	}

}
