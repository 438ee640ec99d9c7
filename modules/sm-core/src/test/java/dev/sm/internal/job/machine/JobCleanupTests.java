package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import dev.sm.internal.job.machine.Schedule.Off;
import dev.sm.job.ShardScheduled.Missed;
import org.junit.jupiter.api.Test;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

/** Instances delete progress and commands, but none that a later owner needs. */
class JobCleanupTests extends ScriptedJobs {

	private static final JobKey SINGLE = new JobKey(KEY.job(), KEY.job());

	/** Each instance looks for obsolete data at least twice in this time. */
	private static final Duration TWO_SCANS = ofMinutes(1);

	@Test
	void singleJobKeepsItsScheduleWhileNoInstanceHasIt() {
		this.single = true;
		runOnceAndLeave(SINGLE);
		Instant due = this.runs.get(0).due().plus(PERIOD);
		this.shards.clear();
		startInstanceWithoutTheJob();
		pass(TWO_SCANS);
		new Instance().own(SINGLE.shard());
		expectRunAt(due);
	}

	@Test
	void singleJobStaysPausedWhileNoInstanceHasIt() {
		this.single = true;
		startInstanceWithoutTheJob();
		command(JobCommand.Kind.PAUSE, SINGLE);
		pass(PERIOD);
		new Instance().own(SINGLE.shard());
		expectNoRunFor(PERIOD);
	}

	@Test
	void requestForASingleJobIsDeletedWithoutWaitingForOtherShards() {
		this.single = true;
		this.shards.put("other", 0L);
		command(JobCommand.Kind.RUN, JobKey.allShards(SINGLE.job()));
		new Instance().own(SINGLE.shard());
		complete(expectRun());
		pass(TWO_SCANS);
		assertThat(stored("commands")).isEmpty();
	}

	@Test
	void shardThatIsRemovedAndAddedAgainHasNeitherItsScheduleNorItsPause() {
		runOnceAndLeave(KEY);
		command(JobCommand.Kind.PAUSE, KEY);
		this.shards.clear();
		Instance next = new Instance();
		pass(TWO_SCANS);
		next.own(KEY.shard());
		expectRun();
	}

	@Test
	void instanceKeepsTheProgressOfAShardThatItMayNotHaveHeardOfYet() {
		runOnceAndLeave(KEY);
		pass(TWO_SCANS);
		this.shards.clear();
		new Instance();
		pass(ofSeconds(4));
		assertThat(storedProgress()).isNotNull();
	}

	@Test
	void progressOfAKnownJobIsKeptHoweverOldItIs() {
		runOnceAndLeave(KEY);
		new Instance();
		scanOnDay(365);
		assertThat(storedProgress()).isNotNull();
	}

	@Test
	void progressOfAnUnknownJobIsKeptForAWeekAfterItsDueTime() {
		this.schedule = fixedDelay(ofDays(30));
		runOnceAndLeave(KEY);
		startInstanceWithoutTheJob();
		scanOnDay(36);
		assertThat(storedProgress()).isNotNull();
		scanOnDay(37);
		assertThat(storedProgress()).isNull();
	}

	@Test
	void progressOfAnUnknownJobWithoutADueTimeIsKeptForAWeekAfterItsLastWrite() {
		this.schedule = Off.DISABLED;
		command(JobCommand.Kind.RUN, KEY);
		runOnceAndLeave(KEY);
		startInstanceWithoutTheJob();
		scanOnDay(6);
		assertThat(storedProgress()).isNotNull();
		scanOnDay(7);
		assertThat(storedProgress()).isNull();
	}

	@Test
	void requestForAnUnknownJobIsKeptForAWeek() {
		startInstanceWithoutTheJob();
		command(JobCommand.Kind.RUN, JobKey.allShards(KEY.job()));
		scanOnDay(6);
		assertThat(stored("commands")).hasSize(1);
		scanOnDay(7);
		assertThat(stored("commands")).isEmpty();
	}

	@Test
	void requestsForShardsThatDoNotExistYetAreKeptForFiveMinutes() {
		new Instance();
		command(JobCommand.Kind.RUN, KEY);
		command(JobCommand.Kind.RUN, JobKey.allShards(KEY.job()));
		pass(ofMinutes(5));
		assertThat(stored("commands")).hasSize(2);
		pass(TWO_SCANS);
		assertThat(stored("commands")).isEmpty();
	}

	@Test
	void pauseOfAllShardsAppliesToAShardThatIsAddedMuchLater() {
		Instance instance = new Instance();
		command(JobCommand.Kind.PAUSE, JobKey.allShards(KEY.job()));
		scanOnDay(365);
		instance.own(KEY.shard());
		expectNoRunFor(PERIOD);
	}

	@Test
	void requestOutlastsTheTimeInWhichItsShardHasNoOwner() {
		runOnceAndLeave(KEY);
		Instance next = new Instance();
		command(JobCommand.Kind.RUN, KEY);
		pass(TWO_SCANS);
		next.own(KEY.shard());
		expectRun();
	}

	@Test
	void requestIsKeptWhileItsQueuedRunIsStoredAsDoneInAdvance() {
		this.schedule = Off.DISABLED;
		this.missed = Missed.SKIP;
		newOwner().instance.own("b");
		command(JobCommand.Kind.RUN, JobKey.allShards(KEY.job()));
		Run first = expectRun();
		pass(TWO_SCANS);
		complete(first);
		expectRun();
	}

	@Test
	void slowDeleteOfAFinishedRequestSparesTheNextRequest() {
		command(JobCommand.Kind.RUN, KEY);
		runOnceAndLeave(KEY);
		assertThat(stored("commands")).hasSize(1);
		new Instance().writeLatency = ofSeconds(2);
		pass(ofSeconds(1));
		command(JobCommand.Kind.RUN, KEY);
		pass(TWO_SCANS);
		newOwner();
		expectRun();
	}

	private void runOnceAndLeave(JobKey key) {
		Ownership shard = new Instance().own(key.shard());
		complete(expectRun());
		shard.handOff();
	}

	private void startInstanceWithoutTheJob() {
		this.jobIds = List.of("other");
		new Instance();
		this.jobIds = List.of(KEY.job());
	}

	private void scanOnDay(int day) {
		this.wallClockError = ofDays(day);
		pass(TWO_SCANS);
	}

}
