package dev.sm.autoconfigure;

import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

import dev.sm.job.JobRun;
import dev.sm.job.Jobs;
import dev.sm.job.ShardScheduled;
import dev.sm.manager.ShardManager;
import dev.sm.shard.Shard;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

/** An instance with {@code sm.jobs.enabled=false}. */
@ExtendWith(OutputCaptureExtension.class)
class JobSwitchTests {

	private final ApplicationContextRunner on = new ApplicationContextRunner()
		.withConfiguration(AutoConfigurations.of(SmAutoConfiguration.class))
		.withBean(Work.class)
		.withPropertyValues("sm.service=" + UUID.randomUUID(), "sm.shards.count=1", "sm.participant.id=on");

	private final ApplicationContextRunner off = this.on.withPropertyValues("sm.jobs.enabled=false",
			"sm.participant.id=off");

	@Test
	@Tag("full")
	void runsOnlyOnRequestAndLeavesDueRunsToOthers(CapturedOutput output) {
		this.off.run((first) -> {
			Jobs jobs = first.getBean(Jobs.class);
			await().until(() -> jobs.status().stream().allMatch((job) -> job.nextRun() != null));
			assertThat(jobs.status()).noneMatch((job) -> job.running() || job.lastSuccess() != null);
			assertThat(output).contains("No instance runs the jobs [each, skip]");
			Instant due = jobs.status("each").nextRun();
			jobs.runNow("each");
			await().until(() -> jobs.status("each").lastSuccess() != null);
			this.on.run((second) -> {
				List<JobRun> runs = second.getBean(Work.class).runs;
				await().until(() -> !runs.isEmpty());
				second.getBean(ShardManager.class).drain("off");
				await().until(() -> runs.size() > 1 && jobs.status("skip").nextRun().isAfter(Instant.now()));
				assertThat(runs).extracting(JobRun::job).containsExactlyInAnyOrder("single", "each");
				assertThat(runs).extracting(JobRun::due).contains(due);
			});
			assertThat(first.getBean(Work.class).runs).extracting(JobRun::job).containsExactly("each");
		});
	}

	@Test
	void mistakeStillFailsTheStart() {
		this.off.withPropertyValues("delay=soon")
			.run((context) -> assertThat(context).getFailure().hasStackTraceContaining("'soon'"));
	}

	static class Work {

		final List<JobRun> runs = new CopyOnWriteArrayList<>();

		@ShardScheduled(name = "single", fixedDelayString = "${delay:1h}")
		void single(JobRun run) {
			this.runs.add(run);
		}

		@ShardScheduled(name = "each", shardSchedule = "'1h'")
		void each(Shard shard, JobRun run) {
			this.runs.add(run);
		}

		@ShardScheduled(name = "skip", fixedDelayString = "1h", missed = ShardScheduled.Missed.SKIP)
		void skip(Shard shard, JobRun run) {
			this.runs.add(run);
		}

	}

}
