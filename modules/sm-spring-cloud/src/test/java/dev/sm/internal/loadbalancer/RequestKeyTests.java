package dev.sm.internal.loadbalancer;

import java.net.URI;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import org.springframework.cloud.client.loadbalancer.RequestData;
import org.springframework.http.HttpMethod;
import org.springframework.mock.http.client.MockClientHttpRequest;
import org.springframework.web.reactive.function.client.ClientRequest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

class RequestKeyTests {

	private final SentRequest request = request("/users/a%2Fb/carts?user=42");

	private static SentRequest request(String path) {
		MockClientHttpRequest request = new MockClientHttpRequest(HttpMethod.GET, URI.create("http://carts" + path));
		request.getHeaders().add("X-Tenant", "acme");
		request.getHeaders().add("Cookie", "a=1; cart=c7");
		return new SentRequest(new RequestData(request));
	}

	@ParameterizedTest
	@CsvSource({ "path, /users/a/b/carts", "path:1, users", "path:2, a/b", "header:X-Tenant, acme", "param:user, 42",
			"cookie:cart, c7", "'#{header(''X-Tenant'') + ''/'' + param(''user'')}', acme/42" })
	void findsTheKey(String text, String key) {
		assertThat(RequestKey.parse(text).of(this.request)).isEqualTo(key);
	}

	@ParameterizedTest
	@ValueSource(strings = { "path:9", "header:None", "param:none", "cookie:none", "#{header('None')}" })
	void findsNone(String text) {
		assertThat(RequestKey.parse(text).of(this.request)).isNull();
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "user", "header", "header:", "session:id", "path:id", "header:X Tenant", "path:0",
			"path:-1", "path:100", "#{", "#{1 +}", "#{1e}" })
	void refusesWhatIsNoKey(String text) {
		assertThatIllegalArgumentException().isThrownBy(() -> RequestKey.parse(text)).withMessageContaining(text);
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
	void anExpressionReachesNoTypes() {
		RequestKey key = RequestKey.parse("#{T(java.lang.System).getenv('PATH')}");
		org.assertj.core.api.Assertions.assertThatException().isThrownBy(() -> key.of(this.request));
	}

	@Test
	void findsACookieOfAWebClient() {
		ClientRequest request = ClientRequest.create(HttpMethod.GET, URI.create("http://carts/"))
			.cookie("cart", "c7")
			.build();
		assertThat(RequestKey.parse("cookie:cart").of(new SentRequest(new RequestData(request)))).isEqualTo("c7");
	}

}
