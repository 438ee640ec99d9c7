package dev.sm.internal.cache.json;

import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.sm.cache.CacheCodec;
import dev.sm.cache.CacheCodecException;
import dev.sm.json.ValueMapper;
import org.junit.jupiter.api.Test;

import org.springframework.core.ParameterizedTypeReference;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class JsonCacheCodecTests {

	private final CacheCodec codec = new JsonCacheCodec(new ValueMapper(ValueMapper.builder().build()));

	@Test
	void elementsKeepTheirSubtypesWithAndWithoutADeclaredType() {
		Map<Long, List<Animal>> animals = Map.of(1L, Arrays.asList(new Cat("Mü 😀 \ud83d"), null, new Dog()));
		Type type = new ParameterizedTypeReference<Map<Long, List<Animal>>>() {
		}.getType();
		for (byte[] json : List.of(this.codec.encode(animals), this.codec.encode(animals, type))) {
			assertThat(this.codec.<Object>decode(json, type)).isEqualTo(animals);
		}
	}

	@Test
	void plainValuesArePlainJson() {
		assertThat(this.codec.encode(List.of(1L, "a", new BigDecimal("1.10"), ZoneId.of("Europe/Paris")))).asString()
			.isEqualTo("[1,\"a\",1.10,\"Europe/Paris\"]");
	}

	@Test
	void whatCannotBeReadFailsItsOwnWrite() {
		record Task(Runnable work) {
		}
		Task task = new Task(() -> {
		});
		for (Object value : List.of(task, new Task[] { task }, Map.of("a", List.of(task)))) {
			assertThatExceptionOfType(CacheCodecException.class).isThrownBy(() -> this.codec.encode(value))
				.withMessageContainingAll("cannot be read", ".work");
		}
	}

	@Test
	void whatWouldComeBackChangedIsRefusedWithoutADeclaredType() {
		record Hidden<T>(T content, @JsonIgnore String note) {
		}
		@SuppressWarnings("serial")
		class Page<T> extends ArrayList<T> {

			long total = 57;

		}
		Map.<Object, String>of(new Hidden<>(1, "a"), "value.note", new Page<String>(), "'total'",
				new TreeMap<String, Long>(Comparator.reverseOrder()), "order", Map.of(new Cat("a"), 1), "key")
			.forEach((value, word) -> assertThatExceptionOfType(CacheCodecException.class)
				.isThrownBy(() -> this.codec.encode(value))
				.withMessageContaining(word));
		assertThat(this.codec.encode(new Hidden<>(new TreeMap<>(Map.of(1, 2)), null))).asString()
			.isEqualTo("{\"content\":{\"1\":2}}");
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
	sealed interface Animal {

	}

	record Cat(String name) implements Animal {
	}

	record Dog() implements Animal {
	}

}
