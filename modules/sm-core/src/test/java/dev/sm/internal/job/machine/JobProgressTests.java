package dev.sm.internal.job.machine;

import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;

import dev.sm.coordination.Compare;
import dev.sm.coordination.Entry;
import dev.sm.internal.job.machine.Progress.ActiveRun;
import dev.sm.internal.job.machine.Progress.Attempts;
import dev.sm.internal.job.machine.Progress.LastResult;
import dev.sm.internal.job.machine.Progress.ScheduleState;
import dev.sm.internal.job.machine.Progress.Version;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Pins the line that the store keeps for a job. During a rolling update, two releases
 * read each other's lines, so a field that moved would silently take another's value.
 */
class JobProgressTests {

	/** No two fields are equal, so that any swap shows. Numbers are in base 36. */
	private static final String LINE = "daily+report 7 1 2 3 4 5 9 6 8 a b i j timed+out c d p1 e bcfh s1 10";

	private static final Progress PROGRESS = new Progress(new JobKey("daily report", "7"), new Version(1, 2, at(3)),
			new ScheduleState(4, at(5), true, at(6), at(8)), at(9), 10, new Attempts(11, 12, 13),
			new ActiveRun("p1", "s1", at(14), 36), new LastResult(at(18), at(19), "timed out", true), true, true);

	@Test
	void eachFieldKeepsItsPosition() {
		assertThat(PROGRESS.encode()).isEqualTo(LINE);
		assertThat(Progress.decode(LINE)).isEqualTo(PROGRESS);
	}

	@Test
	void aFieldThatALaterReleaseHasAppendedIsIgnored() {
		assertThat(Progress.decode(LINE + " later")).isEqualTo(PROGRESS);
	}

	@Test
	void compactionKeepsTheFlagsAndFieldsOfALaterRelease() {
		String segment = "progress 1\n" + LINE.replace("bcfh", "bcfhz") + " later";
		ProgressLog log = new ProgressLog("/jobs", "me");
		log.update(IntStream.rangeClosed(1, 16)
			.mapToObj((n) -> new Entry("/jobs/log/p1-" + n, segment, n, null))
			.toList());
		assertThat(log.buildCompaction().operations()).filteredOn("key", "/jobs/log/me-1")
			.extracting("value")
			.containsExactly(segment);
	}

	@Test
	void nextOwnerKeepsTheFieldsOfALaterRelease() {
		ProgressLog log = new ProgressLog("/jobs", "me");
		log.update(List.of(new Entry("/jobs/log/p1-1", "progress 1\n" + LINE + " two more", 1, null)));
		Progress next = Progress.none(PROGRESS.key());
		assertThat(log.encode(next)).isEqualTo(next.encode() + " two more");
	}

	/** Otherwise it could bring back progress that another instance has deleted. */
	@Test
	void compactionDeletesOnlySegmentsThatAreUnchanged() {
		List<Entry> segments = IntStream.rangeClosed(1, 16)
			.mapToObj((n) -> new Entry("/jobs/log/p1-" + n, "progress 1\n" + LINE, n, null))
			.toList();
		ProgressLog log = new ProgressLog("/jobs", "me");
		log.update(segments);
		assertThat(log.buildCompaction().compares()).containsExactlyInAnyOrderElementsOf(
				segments.stream().map((segment) -> new Compare(segment.key(), segment.revision())).toList());
	}

	@Test
	void segmentsInTheFormatOfALaterReleaseAreNotCompacted() {
		ProgressLog log = new ProgressLog("/jobs", "me");
		log.update(IntStream.rangeClosed(1, 16)
			.mapToObj((n) -> new Entry("/jobs/log/p1-" + n, "progress 2", n, null))
			.toList());
		assertThat(log.buildCompaction()).isNull();
	}

	private static Instant at(long epochMilli) {
		return Instant.ofEpochMilli(epochMilli);
	}

}
