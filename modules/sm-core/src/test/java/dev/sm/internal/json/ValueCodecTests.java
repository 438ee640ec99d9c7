package dev.sm.internal.json;

import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.sm.internal.json.ValueCodec.Usage;
import dev.sm.json.ValueMapper;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonPOJOBuilder;

import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.ResolvableType;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

class ValueCodecTests {

	private static final ValueMapper MAPPER = new ValueMapper(ValueMapper.builder().build());

	@Test
	void everydayValuesComeBackEqual() {
		record Order(UUID id, BigDecimal price, Instant placed, OffsetDateTime paid, ZonedDateTime due, Date seen,
				Duration took, Optional<Size> size, Set<String> tags, Map<LocalDate, Double> rates,
				Map<Size, Long> counts, Map<String, Object> extras, String note) {
		}
		Order order = new Order(new UUID(1, 2), new BigDecimal("0.10000000000000000000100"),
				Instant.ofEpochSecond(1, 5), OffsetDateTime.parse("2026-01-01T10:00+05:30"),
				ZonedDateTime.parse("2026-10-25T02:30+01:00[Europe/Paris]"), new Date(1), Duration.ofNanos(1),
				Optional.of(Size.LARGE), new LinkedHashSet<>(List.of("z", "a", "m")), Map.of(LocalDate.EPOCH, 0.1),
				Map.of(Size.LARGE, 1L), Map.of("sum", new BigDecimal("12345678901234567.10")), "half \ud83d");
		Order copy = copy(order);
		assertThat(copy).isEqualTo(order).isNotSameAs(order);
		assertThat(copy.tags()).containsExactly("z", "a", "m");
		assertThat(json(order)).contains("\"size\":\"LARGE\"");
	}

	@Test
	void fieldsAreStoredWithoutTheirGettersAndSetters() {
		Account account = new Account();
		account.setPassword("x");
		account.history.add("opened");
		assertThat(copy(account)).usingRecursiveComparison().isEqualTo(account);
		assertThat(json(account)).doesNotContain("total");
	}

	@Test
	void constructorsAndBuildersFillFinalFields() {
		assertThat(copy(new Cents(5)).amount).isEqualTo(5);
		assertThat(copy(new Range(1, 2))).usingRecursiveComparison().isEqualTo(new Range(1, 2));
		assertThat(copy(new Built.Builder().size(2).build()).size).isEqualTo(2);
	}

	@Test
	void subtypesNeedTypeInfo() {
		List<Animal> animals = List.of(new Cat(5), new Dog());
		assertThat(codec(listOf(Animal.class)).copy(animals).value()).isEqualTo(animals);
		assertThat(codec(Animal.class).copy(new Cat(5)).value()).isEqualTo(new Cat(5));
		assertThatIllegalArgumentException().isThrownBy(() -> codec(Plant.class).copy(new Rose()))
			.withMessageContainingAll("The state 'test'", "Plant cannot be read", "abstract");
	}

	@Test
	void anAbsentFieldHasItsDefaultAndANumberIsNotRounded() {
		record Next(@JsonAlias("former") String renamed, long count, Optional<String> note) {
		}
		assertThat(read("{\"former\":\"a\"}", Next.class)).isEqualTo(new Next("a", 0, Optional.empty()));
		assertThat(read("{}", Account.class).limit).isEqualTo(100);
		assertThatIllegalArgumentException().isThrownBy(() -> read("{\"count\":1.5}", Next.class))
			.withMessageContaining("value.count");
	}

	@Test
	void aFailureNamesTheFieldAndNoValue() {
		record Limits(Map<String, Size> byUser) {
		}
		for (String json : List.of("{\"byUser\":{\"secret\":\"secret\"}}", "{\"byUser\":{\"secret\":secret}}")) {
			assertThatIllegalArgumentException().isThrownBy(() -> read(json, Limits.class))
				.withMessageContaining("Limits cannot be read")
				.withMessageNotContaining("secret")
				.withNoCause();
		}
		assertThatIllegalArgumentException().isThrownBy(() -> read("{\"byUser\":{\"a\":[]}}", Limits.class))
			.withMessageContaining("value.byUser[]");
		assertThatIllegalArgumentException().isThrownBy(() -> read("null", Limits.class));
	}

	@Test
	void aCycleIsRefused() {
		List<Object> cycle = new ArrayList<>();
		cycle.add(cycle);
		assertThatIllegalArgumentException().isThrownBy(() -> copy(cycle)).withMessageContaining("cannot be written");
	}

	@Test
	void aProxyIsRefused() {
		record Holder(Account account) {
		}
		Account proxy = (Account) new ProxyFactory(new Account()).getProxy();
		Map.<Type, Object>of(Account.class, proxy, listOf(Account.class), List.of(proxy), Holder.class,
				new Holder(proxy))
			.forEach((type, value) -> assertThatIllegalArgumentException().isThrownBy(() -> codec(type).copy(value))
				.withMessageContaining("is a proxy"));
	}

	@Test
	void aRecordAsTheKeyOfAMapNeedsItsText() {
		record Id(String text) {
		}
		record Sku(@JsonValue String text) {
		}
		record ById(Map<Id, Integer> all) {
		}
		record BySku(Map<Sku, Integer> all) {
		}
		assertThat(copy(new BySku(Map.of(new Sku("a"), 1))).all()).containsOnlyKeys(new Sku("a"));
		assertThatIllegalArgumentException().isThrownBy(() -> copy(new ById(Map.of(new Id("a"), 1))))
			.withMessageContaining("@JsonValue");
	}

	private static ValueCodec codec(Type type) {
		return new ValueCodec(MAPPER, type, Usage.STATE, "The state 'test'");
	}

	private static Type listOf(Class<?> element) {
		return ResolvableType.forClassWithGenerics(List.class, element).getType();
	}

	@SuppressWarnings("unchecked")
	private static <T> T copy(T value) {
		return (T) codec(value.getClass()).copy(value).value();
	}

	private static String json(Object value) {
		return new String(codec(value.getClass()).write(value), StandardCharsets.UTF_8);
	}

	private static <T> T read(String json, Class<T> type) {
		return type.cast(codec(type).read(json.getBytes(StandardCharsets.UTF_8)));
	}

	enum Size {

		LARGE;

		@Override
		public String toString() {
			return "a label";
		}

	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
	sealed interface Animal {

	}

	record Cat(long lives) implements Animal {
	}

	record Dog() implements Animal {
	}

	sealed interface Plant {

	}

	record Rose() implements Plant {
	}

	static class Account {

		private final List<String> history = new ArrayList<>();

		private String password;

		private int limit = 100;

		Account() {
		}

		Account(String password, int limit) {
			setPassword(password);
			this.limit = limit;
		}

		public String getPassword() {
			return "***";
		}

		public void setPassword(String password) {
			this.password = "hash of " + password;
		}

		public int getTotal() {
			return this.history.size();
		}

	}

	static final class Cents {

		private final long amount;

		private Cents(long amount) {
			this.amount = amount;
		}

	}

	static final class Range {

		private final int from;

		private final int to;

		Range(int from, int to) {
			this.from = from;
			this.to = to;
		}

	}

	/** As Lombok writes a builder with a default. */
	@JsonDeserialize(builder = Built.Builder.class)
	static final class Built {

		private final int size;

		private Built(int size) {
			this.size = size;
		}

		@JsonPOJOBuilder(withPrefix = "")
		static class Builder {

			private int sizeValue;

			Builder size(int size) {
				this.sizeValue = size;
				return this;
			}

			Built build() {
				return new Built(this.sizeValue);
			}

		}

	}

}
