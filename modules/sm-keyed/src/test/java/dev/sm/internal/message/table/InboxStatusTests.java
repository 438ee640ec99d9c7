package dev.sm.internal.message.table;

import java.time.Instant;

import dev.sm.internal.message.table.InboxStatus.ErrorGroup;
import dev.sm.internal.message.table.InboxStatus.Failure;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

class InboxStatusTests {

	@ParameterizedTest
	@CsvSource({ "com.example.Mails$Bounce: ada@example.com, com.example.Mails$Bounce",
			"Bounce(address=ada@example.com), an exception", "ada@example.com: no mailbox, an exception",
			StoredMessage.CRASH_MARKER + "," + StoredMessage.CRASH_MARKER })
	void errorWithoutDataQuotesNothingWhateverItsFormat(String error, String shown) {
		assertThat(new Failure("id", "key", false, Instant.EPOCH, 1, Instant.EPOCH, error).withoutData().error())
			.isEqualTo(shown);
		assertThat(new ErrorGroup("group", error, 1, 0).withoutData().error()).isEqualTo(shown);
	}

}
