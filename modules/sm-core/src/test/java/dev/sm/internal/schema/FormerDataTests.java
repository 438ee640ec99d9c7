package dev.sm.internal.schema;

import java.time.Duration;

import dev.sm.internal.job.machine.Schedule.Periodic;
import dev.sm.internal.ownership.document.AssignmentDocument;
import dev.sm.internal.ownership.document.ShardCount;
import dev.sm.internal.ownership.document.UserRequests;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Values as the dump of version 1 has them. If a test here fails, users would lose data
 * in an upgrade: change the code, and never the value.
 */
class FormerDataTests {

	private static final String SESSION = "f53cac0b-3b72-4a7a-93a6-a3edbe4750ec";

	private static final long EPOCH = 1841815523718145L;

	@Test
	void documentsOfVersionOneAreRead() {
		AssignmentDocument assignment = AssignmentDocument.decode("v1\t" + SESSION + "\nO\treport\t" + EPOCH);
		assertThat(assignment.entries().get("report"))
			.isEqualTo(new AssignmentDocument.Item(AssignmentDocument.Mark.OWN, EPOCH));
		assertThat(ShardCount.decode("v1\t6")).isEqualTo(new ShardCount(6, null));
		assertThat(UserRequests.readSpec("tenant/acme", "v1\t\t1.0\t\t")).isEqualTo(ShardSpec.of("tenant/acme"));
	}

	/** With another fingerprint, an upgrade would restart the job's schedule. */
	@Test
	void scheduleHasTheFingerprintThatVersionOneStored() {
		Periodic schedule = new Periodic(Periodic.Kind.FIXED_DELAY, Duration.ofDays(18_000), Duration.ZERO);
		assertThat(Long.toString(schedule.fingerprint(), Character.MAX_RADIX)).isEqualTo("z9xm7d");
	}

}
