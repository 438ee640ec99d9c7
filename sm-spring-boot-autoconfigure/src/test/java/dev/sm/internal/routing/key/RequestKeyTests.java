package dev.sm.internal.routing.key;

import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

class RequestKeyTests {

	private final RequestView request = new Known("/users/a%2Fb/carts",
			Map.of("X-Tenant", "acme", "Cookie", "a=1; cart=c7"), Map.of("user", "42"), Map.of("id", "7"));

	@ParameterizedTest
	@CsvSource({ "path, /users/a/b/carts", "path:1, users", "path:2, a/b", "path:id, 7", "header:X-Tenant, acme",
			"param:user, 42", "cookie:cart, c7", "'#{header(''X-Tenant'') + ''/'' + param(''user'')}', acme/42" })
	void findsTheKey(String text, String key) {
		assertThat(RequestKey.parse(text).of(this.request)).isEqualTo(key);
	}

	@ParameterizedTest
	@ValueSource(strings = { "path:9", "path:none", "header:None", "param:none", "cookie:none", "#{header('None')}" })
	void findsNone(String text) {
		assertThat(RequestKey.parse(text).of(this.request)).isNull();
	}

	@ParameterizedTest
	@ValueSource(strings = { "header:X Tenant", "#{haeder('a')}", "#{@keys.of(path)}", "#{#id}", "#{header}" })
	void refusesANameThatNoRequestCanHave(String text) {
		assertThatIllegalArgumentException().isThrownBy(() -> RequestKey.parse(text)).withMessageContaining("name");
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "user", "header", "header:", "session:id", "path:0", "path:-1", "path:100", "#{",
			"#{1 +}", "#{1e}" })
	void refusesWhatIsNoKey(String text) {
		assertThatIllegalArgumentException().isThrownBy(() -> RequestKey.parse(text)).withMessageContaining(text);
	}

	@ParameterizedTest
	@CsvSource({ "path:2, /a/**, /a/{b}/{c}, path:b", "path:id, /a/{id}/**, /a/{b:\\d{2}}/{id}, path:b",
			"path:id, /a/{id}/**, /a/b/{id}, ''", "path:id, /a/{id}, /a/{id}.json, path:id",
			"path:id, /a/{id}, /a/{b:x}-{c}, ''", "path:2, /**, /**/{b}, ''", "param:id, /a, /a, param:id" })
	void aPlaceIsFoundInAnotherPattern(String place, String own, String other, String found) {
		assertThat(KeyPlace.of(place).in(own, other)).hasToString(found);
	}

	@Test
	void refusesAnExpressionThatIsTooLong() {
		assertThatIllegalArgumentException().isThrownBy(() -> RequestKey.parse("#{" + " ".repeat(10_001) + "path()}"))
			.withMessageContaining("too long");
	}

	@Test
	void refusesAnExpressionThatIsTooDeep() {
		for (String part : List.of("[", "(", "!", "-")) {
			assertThatIllegalArgumentException().isThrownBy(() -> RequestKey.parse("#{" + part.repeat(9_000) + "}"));
		}
	}

	@Test
	void anExpressionMustReturnTheSameTextEachTime() {
		RequestKey key = RequestKey.parse("#{path().split('/')}");
		assertThatIllegalStateException().isThrownBy(() -> key.of(this.request)).withMessageContaining("differs");
	}

	@Test
	void anExpressionReachesNoTypesWithoutBeans() {
		RequestKey key = RequestKey.parse("#{T(java.lang.System).getenv('PATH')}");
		org.assertj.core.api.Assertions.assertThatException().isThrownBy(() -> key.of(this.request));
	}

	@Test
	void anEscapeThatIsNoneStandsForItself() {
		assertThat(RequestKey.parse("path:1").of(new Known("/50%", Map.of(), Map.of(), Map.of()))).isEqualTo("50%");
	}

	private record Known(String path, Map<String, String> headers, Map<String, String> params,
			Map<String, String> variables) implements RequestView {

		@Override
		public String method() {
			return "GET";
		}

		@Override
		public String header(String name) {
			return this.headers.get(name);
		}

		@Override
		public String param(String name) {
			return this.params.get(name);
		}

		@Override
		public String variable(String name) {
			return this.variables.get(name);
		}

	}

}
