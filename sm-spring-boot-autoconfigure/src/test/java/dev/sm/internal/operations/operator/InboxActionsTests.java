package dev.sm.internal.operations.operator;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import dev.sm.event.OperatorAction;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.operations.diagnostics.Orphans;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/** Which messages a request selects. A mistake in it must never mean all of them. */
class InboxActionsTests {

	private final MessageRuntime messages = mock();

	private final Orphans orphans = mock();

	private final List<OperatorAction> log = new ArrayList<>();

	@BeforeEach
	void declare() {
		given(this.messages.names()).willReturn(Set.of("mails"));
		given(this.messages.retryOrDiscard("mails", "7", null, true, null)).willReturn(1L);
		given(this.messages.retryOrDiscard("mails", null, "g", true, null)).willReturn(2L);
		given(this.messages.retryOrDiscard("mails", null, null, true, null)).willReturn(3L);
		given(this.orphans.discardInbox("former", null)).willReturn(4L);
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			inbox=mails id=7,             1
			inbox=mails group=g,          2
			inbox=mails group=g all=true, 2
			inbox=mails group=gone,       0
			inbox=mails all=true,         3
			inbox=former all=true,        4
			""")
	void discardIsCountedAndLogged(String fields, long count) {
		assertThat(execute("discard", fields)).hasFieldOrPropertyWithValue("count", count);
		assertThat(this.log.toString()).contains(fields.split(" ")).contains("count=" + count);
	}

	@Test
	void versionReachesInboxesAndOrphans() {
		given(this.messages.retryOrDiscard("mails", null, "g", true, "-9")).willReturn(5L);
		given(this.orphans.discardInbox("former", "6")).willReturn(6L);
		assertThat(execute("discard", "inbox=mails group=g version=-9")).hasFieldOrPropertyWithValue("count", 5L);
		assertThat(execute("discard", "inbox=former all=true version=6")).hasFieldOrPropertyWithValue("count", 6L);
	}

	@ParameterizedTest
	@CsvSource(textBlock = """
			discard, inbox=mails,                   400
			discard, inbox=mails all=no,            400
			discard, inbox=mails id=7 all=true,     400
			discard, inbox=mails id=7 group=g,      400
			discard, inbox=mails id=8,              404
			discard, inbox=unknown all=true,        404
			discard, inbox=former id=7,             404
			discard, inbox=former group=g all=true, 404
			retry,   inbox=former all=true,         404
			""")
	void requestIsRefused(String action, String fields, int status) {
		assertThatExceptionOfType(RequestFailedException.class).isThrownBy(() -> execute(action, fields))
			.satisfies((failure) -> assertThat(failure.status()).isEqualTo(status));
	}

	private Object execute(String action, String fields) {
		Map<String, String> parameters = Stream.of(fields.split(" "))
			.map((field) -> field.split("=", 2))
			.collect(Collectors.toMap((field) -> field[0], (field) -> field[1]));
		OperatorService service = new OperatorService(Map.of(), null, null, null, null, null, null, null, this.messages,
				() -> List.of(this.orphans), this.log::add, null);
		return service.execute(new OperatorRequest("ada", OperatorAction.Source.INBOXES, action, parameters),
				List.of(action), (role) -> true);
	}

}
