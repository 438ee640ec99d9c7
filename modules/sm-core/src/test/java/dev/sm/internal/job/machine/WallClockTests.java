package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.Stream;

import dev.sm.internal.job.machine.Schedule.Cron;
import dev.sm.internal.job.machine.Schedule.Periodic;
import dev.sm.internal.ownership.TestShard;
import dev.sm.job.ShardScheduled.Missed;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import static org.assertj.core.api.Assertions.assertThat;

/** Jobs when the time of day jumps, by law or by mistake. */
class WallClockTests {

	private static final Cron DAILY = new Cron("0 0 3 * * *", ZoneOffset.UTC);

	private ShardJob job;

	private long now;

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			0 30 2 * * *    | Europe/Berlin    | 2026-03-28T12:00:00Z | 03-29T01:00 03-30T00:30
			0 30 2 * * *    | Europe/Berlin    | 2026-10-24T12:00:00Z | 10-25T00:30 10-26T01:30
			0 30 2 * * *    | Europe/Berlin    | 2026-10-25T01:10:00Z | 10-26T01:30
			0 0 2,3 * * *   | Europe/Berlin    | 2026-03-28T12:00:00Z | 03-29T01:00 03-30T00:00
			@daily          | America/Santiago | 2026-09-05T12:00:00Z | 09-06T04:00 09-07T03:00
			0 30 * * * *    | Europe/Berlin    | 2026-03-29T00:00:00Z | 03-29T00:30 03-29T01:30 03-29T02:30
			@hourly         | Europe/Berlin    | 2026-10-24T23:30:00Z | 10-25T00:00 10-25T01:00 10-25T02:00
			0 */30 1-4 * * *| Europe/Berlin    | 2026-10-25T00:10:00Z | 10-25T00:30 10-25T01:00 10-25T01:30
			""")
	void daylightSavingChangeRunsFixedTimesOnceAndKeepsFrequentIntervals(String expression, ZoneId zone, Instant from,
			String times) {
		Cron cron = new Cron(expression, zone);
		List<String> expected = List.of(times.split(" "));
		assertThat(Stream.iterate(cron.next(from), cron::next)
			.limit(expected.size())
			.map((time) -> time.toString().substring(5, 16))).isEqualTo(expected);
	}

	@Test
	void clockThatIsSetForwardCausesOneRun() {
		own(DAILY, "2026-01-10T02:00:00Z");
		assertThat(runs("2026-01-15T12:00:00Z")).isTrue();
		assertThat(runs("2026-01-15T12:00:01Z")).isFalse();
		assertThat(runs("2026-01-16T03:00:00Z")).isTrue();
	}

	@Test
	void runIsNotRepeatedIfTheClockIsSetBack() {
		own(DAILY, "2026-01-10T02:00:00Z");
		assertThat(runs("2026-01-10T03:00:00Z")).isTrue();
		assertThat(runs("2026-01-10T01:00:00Z")).isFalse();
		assertThat(runs("2026-01-10T03:00:00Z")).isFalse();
		assertThat(runs("2026-01-11T03:00:00Z")).isTrue();
	}

	@Test
	void clockThatWasTemporarilyFarBehindCausesNoExtraRun() {
		own(DAILY, "2026-01-10T02:00:00Z");
		assertThat(runs("2026-01-10T03:00:00Z")).isTrue();
		assertThat(runs("1970-01-01T00:00:10Z")).isFalse();
		assertThat(runs("2026-01-10T09:00:00Z")).isFalse();
		assertThat(runs("2026-01-11T03:00:00Z")).isTrue();
	}

	@Test
	void previousOwnerWhoseClockWasFarBehindCausesNoExtraRun() {
		own(DAILY, "2026-01-10T02:00:00Z");
		assertThat(runs("2026-01-10T03:00:00Z")).isTrue();
		own(DAILY, "1970-01-01T00:00:10Z");
		own(DAILY, "2026-01-10T09:00:00Z");
		assertThat(runs("2026-01-10T09:00:00Z")).isFalse();
		assertThat(runs("2026-01-11T03:00:00Z")).isTrue();
	}

	@Test
	void overdueRunIsNotPostponedBecauseAPreviousOwnersClockWasFarAhead() {
		own(DAILY, "2027-01-10T02:00:00Z");
		own(DAILY, "2026-01-10T02:00:00Z");
		own(DAILY, "2026-01-10T04:00:00Z");
		assertThat(runs("2026-01-10T04:00:00Z")).isTrue();
	}

	@Test
	void runThatIsLateAfterTheClockWasCorrectedIsNotLost() {
		own(DAILY, "2026-01-11T04:00:00Z");
		assertThat(runs("2026-01-09T04:00:00Z")).isFalse();
		this.now += Duration.ofHours(23).toNanos();
		assertThat(runs("2026-01-10T03:00:00Z")).isTrue();
		this.now += Duration.ofHours(24).plusMinutes(5).toNanos();
		assertThat(runs("2026-01-11T03:05:00Z")).isTrue();
	}

	@Test
	void jobStillRunsIfAPreviousOwnersClockWasFarAhead() {
		own(DAILY, "2027-01-10T02:00:00Z");
		own(DAILY, "2026-01-10T02:00:00Z");
		assertThat(runs("2026-01-10T03:00:00Z")).isTrue();
		Periodic hourly = new Periodic(Periodic.Kind.FIXED_DELAY, Duration.ofHours(1), Duration.ZERO);
		own(hourly, "2027-01-10T02:00:00Z");
		assertThat(runs("2027-01-10T02:00:00Z")).isTrue();
		own(hourly, "2026-01-10T04:00:00Z");
		assertThat(runs("2028-01-01T00:00:00Z")).isFalse();
		this.now += Duration.ofHours(1).toNanos();
		assertThat(runs("2026-01-10T05:00:00Z")).isTrue();
	}

	@Test
	void failedRequestedRunDoesNotUseUpTheRetriesOfAScheduledRun() {
		ShardJob job = new ShardJob(new Job("job", false, Missed.RUN_ONCE, 1, null, 1, true),
				new ScheduledShard(TestShard.held("7"), "p1", this.now), DAILY);
		Time before = time("2026-01-10T02:59:59Z");
		job.takeOver(Progress.none(job.key), null, Duration.ZERO, before);
		job.reconcile(null, before);
		JobCommand request = new JobCommand(JobCommand.Kind.RUN, job.key, before.wall(), 1);
		assertThat(failedAttempt(job, request, "2026-01-10T02:59:59Z")).isEqualTo(1);
		assertThat(failedAttempt(job, request, "2026-01-10T03:00:00Z")).isEqualTo(1);
		assertThat(failedAttempt(job, request, "2026-01-10T03:00:01Z")).isEqualTo(2);
		assertThat(job.evaluateTrigger(request, time("2026-01-10T03:00:02Z"))).isNull();
	}

	private int failedAttempt(ShardJob job, JobCommand request, String wall) {
		Time time = time(wall);
		job.setTrigger(job.evaluateTrigger(request, time));
		Run run = job.start(time);
		job.finished(run, "error", true, time);
		this.now += Duration.ofSeconds(1).toNanos();
		return run.attempt();
	}

	private void own(Schedule schedule, String wall) {
		ShardJob next = new ShardJob(new Job("job", false, Missed.RUN_ONCE, 1, null, 0, true),
				new ScheduledShard(TestShard.held("7"), "p1", this.now), schedule);
		next.takeOver((this.job != null) ? this.job.progressToStore(time(wall)) : Progress.none(next.key), null,
				Duration.ZERO, time(wall));
		next.reconcile(null, time(wall));
		this.job = next;
	}

	private boolean runs(String wall) {
		Time time = time(wall);
		this.job.reconcile(null, time);
		ShardJob.Trigger trigger = this.job.evaluateTrigger(null, time);
		if (trigger != null) {
			this.job.setTrigger(trigger);
			this.job.finished(this.job.start(time), null, true, time);
		}
		return trigger != null;
	}

	private Time time(String wall) {
		return new Time(this.now, Instant.parse(wall));
	}

}
