package dev.sm.internal.cache.spring;

import java.sql.Timestamp;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import org.junit.jupiter.api.Test;

import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Sort;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

/**
 * Two keys have one text if they are equal, and only then.
 */
class CacheKeyTextTests {

	private static final List<Object> PARTS = Arrays.asList(null, "", "a", "a,b", "[a", "(Long)1", "\"", "\\", "1",
			"null", "(null)", 1, 1L, (short) 1, 1.0, 1.0f, true, 'a', Size.SMALL, Other.SMALL, new Id("a", null),
			new Id("a, owner=b", null), new Id("a", "b"), new OtherId("a", null), new Named("a", 1), new Named("a", 2),
			new Date(1), Timestamp.from(Instant.ofEpochMilli(1)), Timestamp.from(Instant.ofEpochSecond(0, 1_000_001)),
			Instant.ofEpochMilli(1), Sort.by("a"), Sort.by("a").descending(), PageRequest.of(1, 2),
			PageRequest.of(2, 2));

	@Test
	void unequalKeysHaveUnequalTexts() {
		Map<String, Object> texts = new HashMap<>();
		for (Object one : PARTS) {
			unique(texts, one);
			unique(texts, new SimpleKey(one));
			unique(texts, Optional.ofNullable(one));
			unique(texts, Stream.of(one).toList());
			for (Object other : PARTS) {
				unique(texts, new SimpleKey(one, other));
				unique(texts, new SimpleKey(new SimpleKey(one), other));
				unique(texts, Arrays.asList(one, other));
				unique(texts, new LinkedHashSet<>(Arrays.asList(one, other)));
				unique(texts, new HashMap<>(java.util.Collections.singletonMap(one, other)));
				unique(texts, new Pair(one, other));
			}
		}
		assertThat(texts).hasSizeGreaterThan(6 * PARTS.size() * PARTS.size() - PARTS.size() * PARTS.size());
	}

	private static void unique(Map<String, Object> texts, Object key) {
		Object other = texts.putIfAbsent(CacheKeyText.of("c", key), Optional.ofNullable(key));
		assertThat(other).as("what has the text of %s", key).isIn(null, Optional.ofNullable(key));
	}

	@Test
	void equalKeysHaveOneText() {
		assertThat(CacheKeyText.of("c", Set.of("a", "b", "c", "d")))
			.isEqualTo(CacheKeyText.of("c", Set.of("d", "c", "b", "a")));
		assertThat(CacheKeyText.of("c", new ArrayList<>(List.of(1)))).isEqualTo(CacheKeyText.of("c", List.of(1)));
		assertThat(CacheKeyText.of("c", new SimpleKey((Object) new int[] { 1 })))
			.isEqualTo(CacheKeyText.of("c", new SimpleKey((Object) new int[] { 1 })));
		assertThat(CacheKeyText.of("c", new SimpleKey((Object) new String[] { "a" })))
			.isEqualTo(CacheKeyText.of("c", new SimpleKey((Object) new Object[] { "a" })));
	}

	@Test
	void refusesWhatCannotBeDistinguishedFromOthers() {
		for (Object refused : List.of(new Customer("Aa"), Thread.currentThread(), new Object(), (Runnable) () -> {
		})) {
			for (Object key : List.of(refused, new SimpleKey(refused, 2026), List.of(refused), Map.of("a", refused),
					new Object[] { refused }, new Pair(refused, 1))) {
				assertThatIllegalArgumentException().isThrownBy(() -> CacheKeyText.of("bills", key))
					.withMessageContaining("cache 'bills'")
					.withMessageContaining("make it a record");
			}
		}
		assertThatIllegalArgumentException().isThrownBy(() -> CacheKeyText.of("bills", new Customer("Aa")))
			.withMessageContaining("does not override toString()");
		List<Object> endless = new ArrayList<>();
		endless.add(endless);
		assertThatIllegalArgumentException().isThrownBy(() -> CacheKeyText.of("bills", endless))
			.withMessageContaining("contains itself");
	}

	enum Size {

		SMALL

	}

	enum Other {

		SMALL

	}

	record Id(String name, String owner) {

	}

	record OtherId(String name, String owner) {

	}

	record Pair(Object one, Object other) {

	}

	/** Does not tell all in its text. */
	static final class Named {

		private final String name;

		private final int tenant;

		Named(String name, int tenant) {
			this.name = name;
			this.tenant = tenant;
		}

		@Override
		public boolean equals(Object other) {
			return other instanceof Named named && named.name.equals(this.name) && named.tenant == this.tenant;
		}

		@Override
		public int hashCode() {
			return Objects.hash(this.name, this.tenant);
		}

		@Override
		public String toString() {
			return this.name;
		}

	}

	/** Has no text. */
	static final class Customer {

		private final String name;

		Customer(String name) {
			this.name = name;
		}

		@Override
		public boolean equals(Object other) {
			return other instanceof Customer customer && customer.name.equals(this.name);
		}

		@Override
		public int hashCode() {
			return this.name.hashCode();
		}

	}

}
