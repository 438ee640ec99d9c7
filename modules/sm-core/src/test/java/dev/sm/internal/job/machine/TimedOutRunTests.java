package dev.sm.internal.job.machine;

import java.time.Duration;
import java.util.concurrent.TimeoutException;

import dev.sm.internal.job.machine.Run.Interruption;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

/** A run that is past its timeout, and ignores the interrupt. */
class TimedOutRunTests extends ScriptedJobs {

	private static final Duration TIMEOUT = ofSeconds(10);

	private Ownership shard;

	private Run run;

	@BeforeEach
	void startARun() {
		this.timeout = TIMEOUT;
		this.shard = newOwner();
		this.run = expectRun();
	}

	@Test
	void runIsInterruptedAtItsTimeoutAndFailsImmediately() {
		pass(TIMEOUT.minusMillis(1));
		assertThat(interruptionOf(this.run)).isNull();
		pass(MOMENT);
		assertThat(interruptionOf(this.run)).isEqualTo(Interruption.TIMEOUT);
		assertThat(storedProgress().lastResult().error()).isEqualTo(TimeoutException.class.getName());
	}

	@Test
	void runThatReturnsAfterItsTimeoutStillCountsAsFailed() {
		pass(TIMEOUT.plus(MOMENT));
		complete(this.run);
		pass(MOMENT);
		assertThat(storedProgress().run()).isEqualTo(Progress.ActiveRun.NONE);
		assertThat(storedProgress().lastResult().failing()).isTrue();
	}

	@Test
	void nextRunWaitsUntilTheTimedOutRunReturns() {
		expectNoRunFor(PERIOD.multipliedBy(2));
		complete(this.run);
		expectRun();
	}

	@Test
	void leaseDoesNotExtendBeyondTheTimeout() {
		pass(LONG_RUN);
		Progress stored = storedProgress();
		assertThat(stored.version().written().plusMillis(stored.run().leaseMillis()))
			.isEqualTo(this.run.started.plus(TIMEOUT));
	}

	@Test
	void handoffWaitsForATimedOutRun() {
		this.shard.beginHandoff();
		pass(PERIOD);
		assertThat(this.shard.isValid()).isTrue();
	}

	@Test
	void shardDeletionWaitsForARunOnlyUntilItsTimeout() {
		this.shard.markObsolete();
		this.shard.beginHandoff();
		pass(TIMEOUT.minusMillis(1));
		this.shard.expectRelease();
	}

	@Test
	void shardRestartNeitherWaitsForATimedOutRunNorStartsAConcurrentRun() {
		for (int restarts = 0; restarts < 2; restarts++) {
			expectNoRunFor(PERIOD);
			this.shard.markObsolete();
			this.shard.beginHandoff();
			this.shard.instance.tell(JobStateMachine::checkRuns);
			this.shard.expectRelease();
			this.shard = this.shard.instance.own(KEY.shard());
		}
		expectNoRunFor(PERIOD);
		complete(this.run);
		expectRun();
	}

}
