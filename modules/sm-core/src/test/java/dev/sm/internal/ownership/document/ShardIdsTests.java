package dev.sm.internal.ownership.document;

import java.util.List;

import dev.sm.coordination.Keys;
import dev.sm.fixture.AwkwardIds;
import dev.sm.internal.ownership.document.AssignmentDocument.Item;
import dev.sm.internal.ownership.document.AssignmentDocument.Mark;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * How shard ids are written in keys, documents and tables.
 */
class ShardIdsTests {

	private final ServiceKeys keys = ServiceKeys.of("/sm", "orders");

	@ParameterizedTest
	@CsvSource({ "Dev-7, Dev-7", "größe.1, größe.1", "a/b, a=2Fb", "a=2Fb, a=3D2Fb", "a b#c, a=20b=23c", ".., =2E=2E" })
	void keyEscapesOnlySomeAsciiCharacters(String id, String segment) {
		assertThat(this.keys.spec(id)).isEqualTo("/sm/orders/specs/" + segment);
	}

	@Test
	void everyKeyLeadsBackToItsId() {
		for (String id : AwkwardIds.ALL) {
			assertThat(List.of(this.keys.spec(id), this.keys.move(id)))
				.extracting((key) -> this.keys.path(key).shardId())
				.containsOnly(id);
		}
	}

	@ParameterizedTest
	@ValueSource(strings = { "", "/x=41", "/=", "/a=FF", "/a=2f", "/a b", "/a/b" })
	void foreignKeyBelongsToNoShard(String rest) {
		assertThat(this.keys.path(this.keys.specs() + rest).shardId()).isNull();
	}

	@Test
	void documentsKeepEveryIdWithinTheirEstimatedSize() {
		for (String id : AwkwardIds.ALL) {
			AssignmentDocument assignment = new AssignmentDocument("s",
					AssignmentDocument.NOTHING.with(id, new Item(Mark.OWN, 1)), true);
			assertThat(AssignmentDocument.decode(assignment.encode())).isEqualTo(assignment);
			assertThat(bytesAfterFirstLine(assignment.encode())).isLessThanOrEqualTo(assignment.entries().bytes());
			StatusDocument status = new StatusDocument("s", 1, StatusDocument.NONE_HELD,
					StatusDocument.NONE_PREPARED.with(id, true), StatusDocument.NONE_FAILING.with(id, id));
			assertThat(StatusDocument.decode(status.encode())).isEqualTo(status);
			assertThat(bytesAfterFirstLine(status.encode())).isLessThanOrEqualTo(status.extent("").bytes());
		}
	}

	private static int bytesAfterFirstLine(String text) {
		return Keys.bytes(text.substring(text.indexOf('\n')));
	}

}
