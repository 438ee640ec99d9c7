package dev.sm.internal.ownership.document;

import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import dev.sm.internal.ownership.BusyTime;
import dev.sm.internal.ownership.Offer;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class DocumentTests {

	@Test
	void specIsReadAsItWasWritten() {
		ShardSpec spec = ShardSpec.builder("s1")
			.task("a\tb\nc\\d\r=")
			.weight(2.5)
			.pin("p1")
			.group("g")
			.tags("x", "y")
			.build();
		assertThat(UserRequests.readSpec("s1", UserRequests.encodeSpec(spec))).isEqualTo(spec);
		assertThat(UserRequests.readSpec("s1", UserRequests.encodeSpec(ShardSpec.of("s1"))))
			.isEqualTo(ShardSpec.of("s1"));
	}

	@Test
	void emptyTaskIsNotAMissingOne() {
		ShardSpec spec = ShardSpec.builder("s1").task("").build();
		assertThat(UserRequests.readSpec("s1", UserRequests.encodeSpec(spec)).task()).isEmpty();
	}

	@Test
	void registrationIsReadAsItWasWritten() {
		Registration registration = new Registration("s7", "http://h:1", "z\t1", 1.5, 3, Set.of("a"), true, 5, 64,
				false, new Offer(Set.of("a\tjob"), Set.of("a\tjob"), Offer.Stage.CALLING), Set.of("s8", "s\t9"), true,
				new Release("2.1.0", 3));
		assertThat(Registration.decode(registration.encode())).isEqualTo(registration);
	}

	@Test
	void statusIsReadAsItWasWritten() {
		StatusDocument status = new StatusDocument("s7", 12, StatusDocument.NONE_HELD
			.with("a", new StatusDocument.Held(StatusDocument.Stage.HELD, 5, 1.5, BusyTime.Sample.IDLE, ""))
			.with("w", new StatusDocument.Held(StatusDocument.Stage.BUSY, 7, 1.5, BusyTime.Sample.IDLE, "job 'a\tb'"))
			.with("b",
					new StatusDocument.Held(StatusDocument.Stage.DROPPING, 6, Double.NaN, new BusyTime.Sample(250, 30),
							"")),
				StatusDocument.NONE_PREPARED.with("c", true), StatusDocument.NONE_FAILING.with("d", "broke\n"));
		assertThat(StatusDocument.decode(status.encode())).isEqualTo(status);
		assertThat(status.encode()).contains("H\ta\t5\t1.5\n", "D\tb\t6\tNaN\t250\t30\n");
	}

	@Test
	void assignmentIsReadAsItWasWritten() {
		AssignmentDocument document = new AssignmentDocument("s7",
				new TreeMap<>(Map.of("a", new AssignmentDocument.Item(AssignmentDocument.Mark.OWN, 5), "b",
						new AssignmentDocument.Item(AssignmentDocument.Mark.PREPARE, 0))));
		assertThat(AssignmentDocument.decode(document.encode())).isEqualTo(document);
	}

	@Test
	void assignmentKeepsTheFieldsOfALaterReleaseWhenAnotherShardIsAdded() {
		String later = "v1\ts7\nO\ta\t5\t\t\t\tx\\ty\tz\nD\tb\t6\t\t\t\tx\nD\tc\t7\tp2\ts8\t8\tx";
		ShardMap<AssignmentDocument.Item> entries = AssignmentDocument.decode(later)
			.entries()
			.with("d", new AssignmentDocument.Item(AssignmentDocument.Mark.OWN, 9));
		assertThat(new AssignmentDocument("s7", entries, true).encode()).isEqualTo(later + "\nO\td\t9");
	}

	@Test
	void additionsOfALaterReleaseAreSkipped() {
		Registration registration = Registration.unreadable("s7");
		assertThat(Registration.decode(registration.encode() + "\tlater\nlater\tx")).isEqualTo(registration);
		assertThat(StatusDocument.decode("v1\ts7\t1\tlater\nH\ta\t5\t1.0\tlater").encode())
			.isEqualTo("v1\ts7\t1\nH\ta\t5\t1.0");
		assertThat(ShardCount.decode("v1\t8\nlater\tx")).isEqualTo(new ShardCount(8, null));
		ShardSpec spec = ShardSpec.of("a");
		assertThat(UserRequests.readSpec("a", UserRequests.encodeSpec(spec) + "\nlater\tx")).isEqualTo(spec);
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "v1", "v2\ts1", "v1\ts7\nX\ta\t5", "v1\ts7\nO\ta", "v1\ts7\nO\ta\tmany", "\u0000" })
	void damagedAssignmentIsRefusedWithAReason(String text) {
		assertThatExceptionOfType(CorruptDocumentException.class).isThrownBy(() -> AssignmentDocument.decode(text));
	}

}
