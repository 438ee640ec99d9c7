package dev.sm.internal.job.machine;

import java.util.List;

import dev.sm.coordination.Entry;
import org.junit.jupiter.api.Test;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

/** How many runs of a job execute concurrently, and whose turn comes next. */
class JobConcurrencyTests extends ScriptedJobs {

	@Test
	void runsAreBoundedByTheConcurrencyAndEachShardGetsItsTurn() {
		this.concurrency = 2;
		own("a", "b", "c", "d");
		pass(PERIOD);
		assertThat(shardsOfRuns()).containsExactly("a", "b");
		complete(this.runs.get(0));
		pass(MOMENT);
		assertThat(shardsOfRuns()).containsExactly("a", "b", "c");
		complete(this.runs.get(1));
		pass(MOMENT);
		assertThat(shardsOfRuns()).containsExactly("a", "b", "c", "d");
	}

	@Test
	void stuckRunsFreeTheirPermitsUntilRunsReachFourTimesTheConcurrency() {
		this.concurrency = 2;
		this.timeout = ofSeconds(10);
		own("a", "b", "c", "d", "e", "f", "g", "h", "i");
		expectRun();
		expectRunAfter(this.timeout.plus(INTERRUPT_GRACE));
		pass(PERIOD);
		assertThat(this.runs).hasSize(4 * this.concurrency);
	}

	@Test
	void progressWritesOfConsecutiveShortRunsAreBatched() {
		pass(PERIOD);
		own("a", "b", "c", "d", "e");
		complete(expectRun());
		pass(MOMENT);
		List<Entry> log = stored("log");
		for (int next = 1; next <= 3; next++) {
			complete(this.runs.get(next));
			pass(MOMENT);
		}
		assertThat(this.runs).hasSize(5);
		assertThat(stored("log")).isEqualTo(log);
	}

	@Test
	void orphanedRunsFreeTheirPermitsUntilRunsReachFourTimesTheConcurrency() {
		own("a", "b", "c", "d", "e");
		for (int orphans = 0; orphans < 4; orphans++) {
			((Ownership) expectRun().shard()).lose();
		}
		expectNoRunFor(PERIOD);
		complete(this.runs.get(0));
		expectRun();
	}

	@Test
	void runRequestedForOneShardMovesToTheFrontOfTheQueue() {
		own("a", "b", "c");
		Run first = expectRun();
		command(JobCommand.Kind.RUN, new JobKey(KEY.job(), "c"));
		complete(first);
		assertThat(expectRun().shard().id()).isEqualTo("c");
	}

	// https://github.com/illinois-cs241/broadway/issues/21
	@Test
	void runRequestedWhileItsShardIsRunningGetsNoPriority() {
		own("a", "b");
		Run first = expectRun();
		command(JobCommand.Kind.RUN, KEY);
		complete(first);
		assertThat(expectRun().shard().id()).isEqualTo("b");
	}

	@Test
	void abortedRunMovesToTheFrontOfTheQueue() {
		Instance busy = own("b", "c");
		Run ahead = expectRun();
		Ownership lost = newOwner();
		Run aborted = expectRun();
		lost.lose();
		complete(aborted);
		busy.own(KEY.shard());
		pass(MOMENT);
		complete(ahead);
		assertThat(expectRun().shard().id()).isEqualTo(KEY.shard());
	}

	@Test
	void retryOfAFailedRunMovesToTheEndOfTheQueue() {
		this.retries = 1;
		own("a", "b", "c");
		throwFrom(expectRun());
		Run second = expectRun();
		pass(ofSeconds(2));
		complete(second);
		assertThat(expectRun().shard().id()).isEqualTo("c");
	}

	@Test
	void logOfAFrequentJobStaysSmall() {
		this.schedule = fixedDelay(ofSeconds(1));
		newOwner();
		complete(expectRun());
		int runs = 40;
		for (int i = 0; i < runs; i++) {
			complete(expectRunAfter(ofSeconds(1)));
		}
		assertThat(stored("log")).hasSizeLessThan(runs / 2);
	}

	private Instance own(String... shardIds) {
		Instance owner = new Instance();
		List.of(shardIds).forEach(owner::own);
		return owner;
	}

	private List<String> shardsOfRuns() {
		return this.runs.stream().map((run) -> run.shard().id()).toList();
	}

}
