package dev.sm.internal.cache.json;

import java.net.URL;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

import org.springframework.data.domain.Sort;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * What comes out of the typed codec is what went in, or it does not go in.
 */
class RoundTripTests {

	private static final CacheCodec CODEC = codec(JsonMapper.builder().build());

	/** Each would come back as another, or not at all. */
	static final List<Object> REFUSED = List.of(new TreeMap<>(Map.of("a", 1)).descendingMap(),
			new TreeSet<>(Comparator.comparing(String::length)), new Hidden("x"), new Secret("x"),
			new ArrayList<>(List.of(url())), new Object(), Thread.currentThread(), new Numbered(1, "a"),
			new Basket("a"), new PriorityQueue<>(Comparator.reverseOrder()), Only.ONE, Stream.of(1),
			List.of(1).iterator());

	private static CacheCodec codec(JsonMapper mapper) {
		return JsonCacheCodec.typed(mapper, List.of("dev.sm.internal.cache.json"));
	}

	private static Object url() {
		try {
			return new URL("http://localhost/");
		}
		catch (Exception ex) {
			throw new IllegalStateException(ex);
		}
	}

	@Test
	void randomValues() {
		roundTrips(CODEC, 1_000);
	}

	@Test
	@Tag("full")
	void manyRandomValues() {
		roundTrips(CODEC, 100_000);
	}

	@Test
	void whateverTheJsonOfTheApplicationLooksLike() {
		roundTrips(codec(JsonMapper.builder()
			.propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
			.enable(DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS, DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
			.disable(DateTimeFeature.WRITE_DATE_TIMESTAMPS_AS_NANOSECONDS)
			.enable(SerializationFeature.INDENT_OUTPUT, SerializationFeature.WRITE_SINGLE_ELEM_ARRAYS_UNWRAPPED)
			.changeDefaultPropertyInclusion((value) -> value.withValueInclusion(Include.NON_DEFAULT))
			.build()), 300);
	}

	private static void roundTrips(CacheCodec codec, int count) {
		Map<String, String> wrong = new TreeMap<>();
		for (int seed = 0; seed < count; seed++) {
			Object value = new RandomValues(seed).value();
			String text = ValueText.of(value);
			String outcome;
			try {
				outcome = ValueText.of(codec.decode(codec.encode(value), Object.class));
			}
			catch (RuntimeException ex) {
				outcome = String.valueOf(ex.getMessage());
			}
			if (!outcome.equals(text)) {
				wrong.merge(value.getClass().getSimpleName(), text + " -> " + outcome,
						(one, other) -> (one.length() <= other.length()) ? one : other);
			}
		}
		assertThat(wrong).isEmpty();
	}

	@ParameterizedTest
	@FieldSource("REFUSED")
	void refusesWhatWouldComeBackAsAnother(Object value) {
		Stream.of(value, List.of(value), Map.of("a", value), new RandomValues.Box<>(value, List.of(), Map.of()))
			.forEach((refused) -> {
				for (int i = 0; i < 2; i++) {
					assertThatExceptionOfType(CacheCodecException.class).isThrownBy(() -> CODEC.encode(refused));
				}
			});
	}

	@Test
	void saysWhatToDo() {
		assertThatExceptionOfType(CacheCodecException.class).isThrownBy(() -> CODEC.encode(List.of(url())))
			.withMessageContaining("'java.net.URL'")
			.withMessageContaining("return a record");
		assertThatExceptionOfType(CacheCodecException.class).isThrownBy(() -> CODEC.encode(Sort.by("a")))
			.withMessageContaining("its package must be a trusted one");
		assertThatExceptionOfType(CacheCodecException.class)
			.isThrownBy(() -> CODEC.encode(new TreeMap<>(Comparator.reverseOrder())))
			.withMessageContaining("LinkedHashMap");
		assertThatExceptionOfType(CacheCodecException.class).isThrownBy(() -> CODEC.encode(new Secret("x")))
			.withMessageContaining("@JsonIgnore");
	}

	/** Has no getter: Jackson sees nothing of it. */
	static class Hidden {

		private String name = "";

		Hidden() {
		}

		Hidden(String name) {
			this.name = name;
		}

		boolean is(String other) {
			return this.name.equals(other);
		}

	}

	/** Is equal to another of its number, whatever else is lost. */
	static class Numbered {

		public int number;

		private String name = "";

		Numbered() {
		}

		Numbered(int number, String name) {
			this.number = number;
			this.name = name;
		}

		String name() {
			return this.name;
		}

		@Override
		public boolean equals(Object other) {
			return other instanceof Numbered that && that.number == this.number;
		}

		@Override
		public int hashCode() {
			return this.number;
		}

	}

	/** Is a list, and more. */
	@SuppressWarnings("serial")
	static class Basket extends ArrayList<String> {

		private String owner = "";

		Basket() {
		}

		Basket(String owner) {
			this.owner = owner;
		}

		String owner() {
			return this.owner;
		}

	}

	/** There is one, which another cannot stand for. */
	static final class Only {

		static final Only ONE = new Only();

		private Only() {
		}

	}

	/** Leaves out a part of itself. */
	record Secret(@JsonIgnore String password) {

	}

}
