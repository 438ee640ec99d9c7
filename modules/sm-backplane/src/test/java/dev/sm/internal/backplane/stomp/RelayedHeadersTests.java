package dev.sm.internal.backplane.stomp;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

import org.junit.jupiter.api.Test;

import org.springframework.messaging.handler.annotation.support.DestinationVariableMethodArgumentResolver;
import org.springframework.messaging.simp.SimpMessageHeaderAccessor;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.messaging.support.MessageBuilder;
import org.springframework.security.authentication.TestingAuthenticationToken;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

class RelayedHeadersTests {

	@Test
	void headersKeepTheirTypes() {
		Map<String, Object> headers = Map.of("tenant", UUID.randomUUID(), "account", 7L, "rank", 7, "share", 0.1f,
				"price", new BigDecimal("1.50"), "due", Instant.ofEpochSecond(1, 2), "simple", true, "name", "7");
		assertThat(copy(headers)).containsAllEntriesOf(headers);
	}

	@Test
	void aHeaderThatCannotTravelIsRefused() {
		assertThatIllegalArgumentException().isThrownBy(() -> copy(Map.of("roles", Set.of("admin"))))
			.withMessageContaining("The header 'roles'");
	}

	@Test
	void theVariablesOfAForwardedDestinationStayBehind() {
		String name = DestinationVariableMethodArgumentResolver.DESTINATION_TEMPLATE_VARIABLES_HEADER;
		assertThat(copy(Map.of(name, Map.of("id", "7")))).doesNotContainKey(name);
	}

	@Test
	void theSendersSessionAndUserStayBehind() {
		SimpMessageHeaderAccessor headers = SimpMessageHeaderAccessor.create();
		headers.setSessionId("secret");
		headers.setSessionAttributes(Map.of("token", "secret"));
		headers.setUser(new TestingAuthenticationToken("secret", ""));
		RelayedHeaders frame = RelayedHeaders.of(RelayedHeaders.Target.BROKER, "/topic/news", null,
				MessageBuilder.createMessage("", headers.getMessageHeaders()));
		assertThat(frame.encode(new byte[0])).asString(StandardCharsets.UTF_8)
			.contains("/topic/news")
			.doesNotContain("secret");
	}

	private static Map<String, Object> copy(Map<String, Object> headers) {
		byte[] body = {};
		RelayedHeaders frame = RelayedHeaders.of(RelayedHeaders.Target.BROKER, "/topic/news", null,
				new GenericMessage<>(body, headers));
		return RelayedHeaders.decode(frame.encode(body)).toMessage(body).getHeaders();
	}

}
