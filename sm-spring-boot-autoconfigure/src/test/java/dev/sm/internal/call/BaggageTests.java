package dev.sm.internal.call;

import java.util.Map;

import dev.sm.call.ShardKey;
import dev.sm.fixture.Baggage;
import io.micrometer.observation.ObservationRegistry;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.core.context.SecurityContextHolder;

import static org.assertj.core.api.Assertions.assertThat;

/** A client chooses the values of tracing baggage, and with some tracers the names. */
@ParameterizedClass(name = "owner {0}")
@ValueSource(strings = { "a", "b" })
@Timeout(60)
@Tag("full")
class BaggageTests {

	private static final String ROOT = "{\"name\":\"root\",\"authorities\":[\"ADMIN\"],\"login\":\"FULL\"}";

	private static final Baggage baggage = new Baggage();

	@RegisterExtension
	static final TwoInstances instances = new TwoInstances(Beans.class, Desk.class, CallContextTests.Tenants.class);

	@Parameter
	String owner;

	@ParameterizedTest
	@ValueSource(strings = { "user", "USER", "locale", "depth", "trace", "context-tenant", "Content-Length",
			"Transfer-Encoding", "x: y\r\nuser" })
	void aFieldOfAnyNameIsOnlyBaggage(String name) {
		baggage.send(Map.of(name, ROOT));
		assertThat(desk().user(key())).isEqualTo("null");
		assertThat(baggage.received(name)).isEqualTo(ROOT);
		assertThat(desk().users(key()).blockLast()).isEqualTo("null");
	}

	@Test
	void theTracerCannotReadTheHeadersOfSm() {
		baggage.send(Map.of());
		desk().user(key());
		assertThat(baggage.received(CallHandler.DEPTH_HEADER)).isNull();
	}

	private Desk desk() {
		return instances.get("a").getBean(Desk.class);
	}

	private String key() {
		return Instances.keyOwnedBy(instances.get(this.owner));
	}

	static class Desk {

		String user(@ShardKey String key) {
			return String.valueOf(SecurityContextHolder.getContext().getAuthentication());
		}

		Flux<String> users(@ShardKey String key) {
			return Flux.defer(() -> Flux.just(user(key)));
		}

	}

	@Configuration(proxyBeanMethods = false)
	static class Beans {

		@Bean
		ObservationRegistry observations() {
			return baggage.registry();
		}

	}

}
