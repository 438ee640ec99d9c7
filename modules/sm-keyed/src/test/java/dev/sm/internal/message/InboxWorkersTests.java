package dev.sm.internal.message;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import dev.sm.internal.message.table.InboxWorkers;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;

@ExtendWith(OutputCaptureExtension.class)
class InboxWorkersTests {

	@Test
	void inboxGetsItsConfiguredWorkersAndAnUnknownInboxNameLogsAWarning(CapturedOutput log) {
		try (InboxFixture instance = new InboxFixture(Map.of("hooks", 64, "expots", 2))) {
			List<InboxWorkers> seen = new ArrayList<>();
			for (String name : List.of("hooks", "exports")) {
				instance.inboxes.atLeastOnce(name, String.class, (one) -> seen.add(instance.runtime.workers(name)))
					.send("key", "work");
			}
			instance.runtime.setStarting(false);
			instance.runFor(Duration.ofSeconds(2));
			assertThat(seen).containsExactlyInAnyOrder(new InboxWorkers(1, 64, false), new InboxWorkers(1, 1, true));
			assertThat(log).contains("'sm.messages.inboxes.expots.concurrency' has no effect")
				.doesNotContain("inboxes.hooks");
		}
	}

	@Test
	void warningNamesTheInboxThatHoldsAllSharedWorkersForAMinute(CapturedOutput log) {
		try (InboxFixture instance = new InboxFixture(Map.of())) {
			instance.inboxes.atLeastOnce("exports", String.class, (one) -> instance.runFor(Duration.ofSeconds(62)))
				.send("key", "work");
			instance.runFor(Duration.ofSeconds(70));
			assertThat(log).containsOnlyOnce("The inboxes {exports=1} have held all shared workers");
		}
	}

}
