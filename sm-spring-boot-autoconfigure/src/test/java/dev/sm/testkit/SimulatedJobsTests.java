package dev.sm.testkit;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

import dev.sm.handler.OnShardAdd;
import dev.sm.handler.ShardHandler;
import dev.sm.job.JobRun;
import dev.sm.job.JobStatus;
import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManagerException;
import dev.sm.shard.ShardSpec;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.support.GenericApplicationContext;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Jobs from their annotation to their status, in virtual time. */
class SimulatedJobsTests {

	private final Runs runs = new Runs(new ArrayList<>());

	private SimulatedCluster cluster;

	private void start(Class<?> bean, String... participants) {
		GenericApplicationContext parent = new GenericApplicationContext();
		parent.registerBean(Runs.class, () -> this.runs);
		parent.refresh();
		this.cluster = SimulatedCluster.builder().service("test", 0).beans(parent, bean).build();
		if (bean == Failing.class || bean == Unowned.class) {
			this.cluster.allowFailures();
		}
		List.of(participants).forEach(this.cluster::start);
		this.cluster.settle();
	}

	@AfterEach
	void close() {
		this.cluster.close();
	}

	private Jobs jobs(String participant) {
		return this.cluster.participant(participant).bean(Jobs.class);
	}

	private void advance(int seconds) {
		this.cluster.advance(Duration.ofSeconds(seconds));
	}

	@Test
	void singleJobKeepsItsPeriodThroughRestartsAndCatchesUpOnce() {
		start(Single.class, "p1", "p2");
		assertThat(this.runs.all()).hasSize(1);
		this.cluster.participant("p1").stop();
		advance(5);
		this.cluster.participant("p2").kill();
		this.cluster.start("p3");
		advance(50);
		assertThat(this.runs.all()).hasSize(1);
		advance(6);
		assertThat(this.runs.all()).hasSize(2);
		assertThat(this.runs.all().get(1).lastSuccess()).isNotNull();
		this.cluster.participant("p3").stop();
		advance(600);
		this.cluster.start("p4");
		advance(30);
		assertThat(this.runs.all()).hasSize(3);
	}

	@Test
	void retriesSurviveARestartAndShowOnEveryInstance() {
		start(Failing.class, "p1");
		this.cluster.participant("p1").stop();
		advance(1);
		this.cluster.start("p2");
		this.cluster.start("p3");
		advance(60);
		assertThat(this.runs.all()).extracting(JobRun::attempt).containsExactly(1, 2, 3, 4);
		Instant due = this.runs.all().get(0).due();
		assertThat(this.runs.all()).extracting(JobRun::due).containsOnly(due);
		JobStatus status = jobs("p2").status("failing");
		assertThat(status).isEqualTo(jobs("p3").status("failing"));
		assertThat(status.failing()).isTrue();
		assertThat(status.error()).isEqualTo(AssertionError.class.getName());
		assertThat(status.nextRun()).isEqualTo(due.plus(Duration.ofHours(1)));
	}

	@Test
	void jobCanRestartItsShard() {
		start(Restarting.class, "p1");
		this.cluster.add(ShardSpec.of("a"));
		advance(5);
		assertThat(this.runs.all().get(1).shard().epoch()).isGreaterThan(this.runs.all().get(0).shard().epoch());
		assertThat(this.cluster.history()).filteredOn((line) -> line.endsWith("DROP a")).hasSize(1);
	}

	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void logSumsUpTheFailuresOfManyShards(CapturedOutput output) {
		start(Offline.class, "p1");
		this.cluster.allowFailures();
		for (int id = 0; id < 20; id++) {
			this.cluster.add(ShardSpec.of("d" + id));
		}
		advance(70);
		assertThat(output).containsOnlyOnce("A run of job 'poll' failed")
			.contains("runs of job 'poll' failed for 20 shards");
	}

	@Test
	void clusterSettlesBesideAShardThatKeepsFailing() {
		start(Unowned.class, "p1");
		this.cluster.add(ShardSpec.of("a"));
		this.cluster.settle();
		assertThat(this.cluster.reason("a")).contains("IllegalStateException");
	}

	@Test
	void jobIsPausedResumedAndRunFromAnyInstance() {
		start(PerShard.class, "p1", "p2");
		add("1", null);
		add("2", null);
		jobs("p1").pause("report");
		assertThat(jobs("p1").status("report").paused()).isTrue();
		jobs("p2").resume("report", "2");
		advance(60);
		assertThat(this.runs.take()).containsExactly("2");
		jobs("p2").runNow("report");
		advance(5);
		assertThat(this.runs.take()).containsExactlyInAnyOrder("1", "2");
		jobs("p1").resume("report");
		add("3", null);
		assertThat(this.runs.take()).isEmpty();
		advance(60);
		assertThat(this.runs.take()).containsExactlyInAnyOrder("1", "2", "3");
		assertThatExceptionOfType(ShardManagerException.class).isThrownBy(() -> jobs("p1").runNow("report", "4"));
		assertThatExceptionOfType(IllegalArgumentException.class).isThrownBy(() -> jobs("p1").runNow("report", null));
		assertThatExceptionOfType(ShardManagerException.class).isThrownBy(() -> jobs("p1").pause("other"));
	}

	@Test
	void shardFollowsItsOwnScheduleAndABadOneHarmsNoOther() {
		start(PerShard.class, "p1");
		add("1", "1h");
		add("2", "0 0 3 * * * Europe/Berlin");
		this.cluster.allowFailures();
		add("3", "every day");
		add("4", "-");
		assertThat(this.runs.take()).containsExactly("1");
		assertThat(jobs("p1").status("report", "2").nextRun()).isEqualTo("2023-11-15T02:00:00Z");
		assertThat(jobs("p1").shards("report")).first().returns("3", JobStatus::shardId).matches(JobStatus::failing);
		jobs("p1").runNow("report", "3");
		advance(120);
		assertThat(this.runs.take()).containsExactly("3");
		assertThat(jobs("p1").status("report", "3").failing()).isTrue();
		this.cluster.manager().update(ShardSpec.builder("3").task("@yearly").build());
		this.cluster.manager().update(ShardSpec.builder("4").task("0 * * * * *").build());
		advance(60);
		assertThat(this.runs.take()).containsExactly("4");
		assertThat(jobs("p1").status("report").failing()).isFalse();
	}

	@Test
	void shardThatNeverHadAnOwnerBecomesOverdue() {
		start(Unowned.class, "p1");
		this.cluster.add(ShardSpec.of("1"));
		advance(30);
		assertThat(jobs("p1").status("report").overdue()).isFalse();
		advance(61);
		assertThat(jobs("p1").status("report").overdue()).isTrue();
	}

	// https://github.com/saksdirect/sundial/issues/5
	@Test
	@ExtendWith(OutputCaptureExtension.class)
	void scheduleWithoutATimeIsLogged(CapturedOutput output) {
		start(PerShard.class, "p1");
		add("1", "0 0 0 30 2 *");
		assertThat(output).contains("'0 0 0 30 2 *' has no time");
	}

	@Test
	void scheduleWithoutAUnitFails() {
		start(PerShard.class, "p1");
		this.cluster.allowFailures();
		add("1", "8");
		assertThat(jobs("p1").status("report").failing()).isTrue();
	}

	@Test
	void cronRunsAfterHoursWithoutAnEvent() {
		start(PerShard.class, "p1");
		add("1", "0 0 3 * * *");
		Instant due = jobs("p1").status("report").nextRun();
		this.cluster.advance(Duration.between(this.cluster.clock().instant(), due).minusMillis(1));
		assertThat(this.runs.all()).isEmpty();
		this.cluster.advance(Duration.ofMillis(2));
		assertThat(this.runs.all()).hasSize(1);
	}

	@Test
	void shardThatReturnsStartsAnew() {
		start(PerShard.class, "p1");
		add("1", "1h");
		jobs("p1").pause("report", "1");
		this.cluster.remove("1");
		advance(2);
		assertThat(this.cluster.site().store().list("/sm/test.progress").entries())
			.noneMatch((entry) -> entry.value().contains("report"));
		add("1", "1h");
		assertThat(this.runs.all()).extracting(JobRun::lastSuccess).containsExactly(null, null);
	}

	@Test
	void writesDoNotGrowWithShardsAndAnIdleJobWritesNothing() {
		start(PerShard.class, "p1");
		for (int id = 0; id < 200; id++) {
			this.cluster.add(ShardSpec.of(String.valueOf(id)));
		}
		advance(10);
		long before = this.cluster.site().store().revision();
		advance(10);
		assertThat(this.cluster.site().store().revision()).isEqualTo(before);
		advance(30);
		assertThat(this.runs.all()).hasSize(200);
		assertThat(this.cluster.site().store().revision() - before).isBetween(1L, 3L);
	}

	private void add(String id, String task) {
		this.cluster.add(ShardSpec.builder(id).task(task).build());
		this.cluster.settle();
	}

	record Runs(List<JobRun> all) {

		List<String> take() {
			List<String> shards = this.all.stream().map((run) -> run.shard().id()).toList();
			this.all.clear();
			return shards;
		}

	}

	record Single(Runs runs) {

		@ShardScheduled(fixedDelay = 1, timeUnit = TimeUnit.MINUTES)
		void run(JobRun run) {
			this.runs.all().add(run);
		}

	}

	record Failing(Runs runs) {

		@ShardScheduled(name = "failing", fixedRateString = "1h", retries = 3)
		void run(JobRun run) {
			this.runs.all().add(run);
			throw new AssertionError("broken");
		}

	}

	record PerShard(Runs runs) {

		@ShardScheduled(name = "report", cron = "0 * * * * *", shardSchedule = "task()")
		void run(long id, JobRun run) {
			this.runs.all().add(run);
		}

	}

	record Restarting(Runs runs) {

		@ShardScheduled(fixedDelay = 1000)
		void run(String id, JobRun run) {
			this.runs.all().add(run);
			this.runs.all().get(0).shard().restart();
		}

	}

	static class Offline {

		@ShardScheduled(name = "poll", fixedDelay = 10_000)
		void run(String id) {
			throw new IllegalStateException("offline");
		}

	}

	@ShardHandler
	static class Unowned {

		@OnShardAdd
		void add(String id) {
			throw new IllegalStateException("broken");
		}

		@ShardScheduled(name = "report", fixedDelay = 1000)
		void run(String id) {
		}

	}

}
