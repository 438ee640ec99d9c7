package dev.sm.internal.job.machine;

import org.junit.jupiter.api.Test;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

/** Progress reaches the store in time and in order, also if writes fail or pile up. */
class ProgressWriteTests extends ScriptedJobs {

	private static final int LARGE_SHARDS = 10;

	/** With these ids, the progress of the large shards exceeds one transaction. */
	private static final String LONG_ID = "x".repeat(ProgressLog.TRANSACTION_BYTES / (LARGE_SHARDS - 1));

	@Test
	void crashRepeatsNoRunThatEndedMoreThanASecondAgo() {
		Instance owner = newOwner().instance;
		Run run = expectRun();
		pass(LONG_RUN);
		complete(run);
		pass(ofSeconds(1));
		owner.crash();
		newOwner();
		expectNoRunFor(ofMinutes(5));
	}

	@Test
	void shardThatArrivesDuringAnOutageOfTheStoreGetsItsRunAfterIt() {
		Instance owner = newOwner().instance;
		owner.canWrite = false;
		expectNoRunFor(ofSeconds(10));
		owner.canWrite = true;
		pass(ofSeconds(1));
		assertThat(this.runs).hasSize(1);
	}

	@Test
	void shardsThatKeepArrivingDoNotHoldUpTheFirstRun() {
		Instance owner = new Instance();
		for (int i = 0; i < 20; i++) {
			owner.own("shard-" + i);
			pass(ofMillis(30));
		}
		assertThat(this.runs).hasSize(1);
	}

	@Test
	void shardThatReturnsWhileItsProgressWaitsBehindABacklogRepeatsNoRun() {
		this.concurrency = LARGE_SHARDS + 1;
		Instance owner = new Instance();
		for (int i = 0; i < LARGE_SHARDS; i++) {
			owner.own(LONG_ID + i);
		}
		Ownership shard = owner.own(KEY.shard());
		pass(MOMENT);
		assertThat(this.runs).hasSize(LARGE_SHARDS + 1);
		this.runs.forEach(this::complete);
		shard.lose();
		owner.own(KEY.shard());
		expectNoRunFor(ofSeconds(5));
		assertThat(storedProgress().version().epoch()).isGreaterThan(shard.epoch());
	}

}
