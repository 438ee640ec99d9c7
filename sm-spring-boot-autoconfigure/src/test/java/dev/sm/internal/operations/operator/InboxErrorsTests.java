package dev.sm.internal.operations.operator;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;

import dev.sm.event.OperatorLog;
import dev.sm.internal.message.MessageRuntime;
import dev.sm.internal.message.table.InboxStatus;
import dev.sm.internal.message.table.InboxStatus.Backlog;
import dev.sm.internal.message.table.InboxStatus.Failure;
import dev.sm.internal.message.table.InboxWorkers;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

class InboxErrorsTests {

	@ParameterizedTest
	@ValueSource(strings = { ": ", "\n" })
	void onlyAnOperatorSeesKeysAndMoreOfAnErrorThanItsClass(String separator) {
		String error = "com.example.Failure" + separator + "secret";
		MessageRuntime messages = mock();
		given(messages.names()).willReturn(Set.of("mails"));

		given(messages.status("mails")).willReturn(new InboxStatus("mails", true, new Backlog(1, 1, Duration.ZERO), 0,
				List.of(new Failure("id", "secret key", false, Instant.EPOCH, 1, Instant.EPOCH, error)),
				List.of(new InboxStatus.ErrorGroup("secret hash", error, 1, 0)), 0,
				new InboxStatus.Overdue("secret overdue", 1), new InboxWorkers(0, 8, true)));
		OperatorService service = new OperatorService(Map.of(), null, null, null, null, null, null, null, messages,
				List::of, OperatorLog.NONE, "OPERATOR");
		assertThat(service.inboxes(service.readInboxes(), true).toString()).contains(error, "secret key",
				"secret hash");
		assertThat(service.inboxes(service.readInboxes(), false).toString()).contains("com.example.Failure")
			.doesNotContain("secret");
	}

}
