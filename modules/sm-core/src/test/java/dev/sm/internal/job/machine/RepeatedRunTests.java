package dev.sm.internal.job.machine;

import java.time.Duration;
import java.time.Instant;
import java.util.Set;

import dev.sm.internal.job.machine.Schedule.Off;
import dev.sm.internal.job.machine.Schedule.Periodic;
import dev.sm.job.ShardScheduled.Missed;
import org.junit.jupiter.api.Test;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

/** Which runs are tried again after a crash or an exception, and when. */
class RepeatedRunTests extends ScriptedJobs {

	private static final Duration CRASH_BACKOFF = ofMinutes(1);

	@Test
	void runIsRetriedAfterACrashAndGivenUpAfterThreeConsecutiveCrashes() {
		newOwner();
		crashDuring(expectRun());
		crashDuring(expectRun());
		crashDuring(expectRunAfter(CRASH_BACKOFF));
		assertThat(this.runs).extracting(Run::attempt).containsExactly(1, 2, 3);
		assertThat(this.givenUp).isEmpty();
		assertThat(expectRunAfter(PERIOD).attempt()).isOne();
		assertThat(this.givenUp).hasSize(1);
		assertThat(storedProgress().lastResult().error()).isEqualTo("cut off three times");
	}

	@Test
	void frequentJobBacksOffAfterARunWasGivenUp() {
		giveUpARunOfAFrequentJob();
		expectRunAfter(CRASH_BACKOFF);
	}

	@Test
	void handoffPreservesTheBackoffAfterARunWasGivenUp() {
		Ownership shard = giveUpARunOfAFrequentJob();
		Instant end = now().plus(CRASH_BACKOFF);
		pass(CRASH_BACKOFF.dividedBy(2));
		assertThat(storedProgress().nextRun()).isBetween(end, end.plus(MOMENT));
		shard.handOff();
		newOwner();
		expectRunAt(end);
	}

	@Test
	void handoffPreservesTheBackoffAfterTwoCrashes() {
		newOwner();
		crashDuring(expectRun());
		Ownership shard = crashDuring(expectRun());
		Instant end = now().plus(CRASH_BACKOFF);
		pass(CRASH_BACKOFF.dividedBy(2));
		shard.handOff();
		newOwner();
		expectRunAt(end);
	}

	/** In a burst of short runs, a run starts before the store knows of it. */
	@Test
	void crashDuringAnUnrecordedRunCountsTowardTheBackoffEvenAfterAHandoff() {
		this.schedule = fixedDelay(ofSeconds(2));
		newOwner();
		complete(expectRun());
		Ownership starting = crashDuring(expectRunAfter(ofSeconds(2)));
		starting.instance.tell((machine) -> machine.setStarting(true));
		pass(MOMENT);
		starting.handOff();
		newOwner();
		crashDuring(expectRun());
		expectRunAfter(CRASH_BACKOFF);
	}

	@Test
	void crashWhileNothingWasDueDoesNotCountAgainstTheNextRun() {
		this.schedule = EVERY_MINUTE;
		Ownership idle = newOwner();
		pass(ofSeconds(30));
		idle.instance.crash();
		newOwner();
		crashDuring(expectRunAt(MIDNIGHT.plusSeconds(60)));
		expectRun();
	}

	@Test
	void lossesOfTheShardCountLikeCrashes() {
		for (int loss = 0; loss < 2; loss++) {
			Ownership shard = newOwner();
			Run run = expectRun();
			shard.lose();
			throwFrom(run);
			pass(MOMENT);
		}
		newOwner();
		expectRunAfter(CRASH_BACKOFF);
	}

	@Test
	void runThatAFenceRejectsIsRetriedAfterOneSecond() {
		Instance owner = newOwner().instance;
		Run run = expectRun();
		owner.tell((machine) -> machine.finished(run, "ShardNotHeldException", false));
		assertThat(expectRunAfter(ofSeconds(1)).due()).isEqualTo(run.due());
		assertThat(storedProgress().attempts().abortsInARow()).as("with the run in progress").isEqualTo(2);
	}

	@Test
	void atMostOnceRunIsNotRetriedAfterACrash() {
		runAtMostOnceEveryMinute();
		crashDuring(expectRunAt(MIDNIGHT.plusSeconds(60)));
		expectRunAt(MIDNIGHT.plusSeconds(120));
	}

	@Test
	void atMostOnceRunIsNotRetriedAfterAFenceHasRejectedIt() {
		Instance owner = runAtMostOnceEveryMinute().instance;
		Run run = expectRunAt(MIDNIGHT.plusSeconds(60));
		owner.tell((machine) -> machine.finished(run, "ShardNotHeldException", false));
		expectRunAt(MIDNIGHT.plusSeconds(120));
	}

	@Test
	void requestedAtMostOnceRunIsNotRetriedAfterACrash() {
		runAtMostOnceEveryMinute();
		command(JobCommand.Kind.RUN, KEY);
		crashDuring(expectRun());
		expectRunAt(MIDNIGHT.plusSeconds(60));
	}

	@Test
	void atMostOnceRunStartsOnlyAfterItIsStoredAsCompleted() {
		Instance owner = runAtMostOnceEveryMinute().instance;
		owner.canWrite = false;
		expectNoRunFor(ofSeconds(70));
		owner.canWrite = true;
		pass(ofSeconds(1));
		assertThat(this.runs).hasSize(1);
		assertThat(storedProgress().doneInAdvance()).isTrue();
		assertThat(storedProgress().schedule().due()).isEqualTo(MIDNIGHT.plusSeconds(120));
	}

	@Test
	void atMostOnceRunIsSkippedIfItBecameDueBetweenACrashAndTheTakeover() {
		Ownership shard = runAtMostOnceEveryMinute();
		shard.instance.crash();
		pass(ofSeconds(70));
		newOwner();
		expectRunAt(MIDNIGHT.plusSeconds(120));
	}

	@Test
	void atMostOnceRunIsExecutedIfItBecameDueDuringAHandoff() {
		handOffJustBeforeTheFirstMinute(runAtMostOnceEveryMinute());
		pass(MAX_HANDOFF_TIME.minus(MOMENT));
		newOwner();
		assertThat(expectRun().due()).isEqualTo(MIDNIGHT.plusSeconds(60));
	}

	@Test
	void atMostOnceRunIsSkippedIfTheHandoffTookTooLong() {
		handOffJustBeforeTheFirstMinute(runAtMostOnceEveryMinute());
		pass(MAX_HANDOFF_TIME.plus(MOMENT));
		newOwner();
		expectRunAt(MIDNIGHT.plusSeconds(120));
	}

	@Test
	void atMostOnceRunIsSkippedIfItBecameDueWhileTheScheduleWasInvalid() {
		Ownership shard = runAtMostOnceEveryMinute();
		shard.reschedule(Off.INVALID);
		expectNoRunFor(ofSeconds(70));
		shard.reschedule(EVERY_MINUTE);
		expectRunAt(MIDNIGHT.plusSeconds(120));
	}

	@Test
	void runThatThrowsIsRetriedWithExponentialBackoffUpToTheRetryLimit() {
		this.retries = 2;
		newOwner();
		throwFrom(expectRun());
		throwFrom(expectRunAfter(ofSeconds(1)));
		throwFrom(expectRunAfter(ofSeconds(2)));
		expectRunAfter(PERIOD);
		assertThat(this.runs).extracting(Run::attempt).containsExactly(1, 2, 3, 1);
		assertThat(storedProgress().lastResult().error()).isEqualTo("IOException");
	}

	@Test
	void retryTimeSurvivesAHandoffToAnInstanceWithADifferentInitialDelay() {
		this.retries = 1;
		Ownership shard = newOwner();
		Run failed = expectRun();
		throwFrom(failed);
		shard.handOff();
		pass(MOMENT);
		this.schedule = new Periodic(Periodic.Kind.FIXED_DELAY, PERIOD, ofMinutes(1));
		newOwner();
		assertThat(expectRunAt(failed.started.plusSeconds(1))).returns(failed.due(), Run::due).returns(2, Run::attempt);
	}

	@Test
	void retryComesNoLaterThanTheNextScheduledRun() {
		this.retries = 1;
		this.schedule = fixedDelay(ofMillis(300));
		newOwner();
		throwFrom(expectRun());
		expectRunAfter(ofMillis(300));
	}

	@Test
	void newRunRequestSkipsTheBackoffAndResetsTheRetryCount() {
		this.retries = 1;
		this.schedule = Off.DISABLED;
		newOwner();
		command(JobCommand.Kind.RUN, KEY);
		throwFrom(expectRun());
		expectNoRunFor(MOMENT);
		command(JobCommand.Kind.RUN, KEY);
		throwFrom(expectRun());
		throwFrom(expectRunAfter(ofSeconds(1)));
		expectNoRunFor(PERIOD);
		assertThat(this.runs).extracting(Run::attempt).containsExactly(1, 1, 2);
	}

	@Test
	void requestedRunKeepsItsBackoffAndRetryCountAfterAHandoff() {
		this.retries = 1;
		this.schedule = Off.DISABLED;
		Ownership shard = newOwner();
		command(JobCommand.Kind.RUN, KEY);
		Run failed = expectRun();
		throwFrom(failed);
		shard.handOff();
		newOwner();
		assertThat(storedProgress().nextRun()).isEqualTo(failed.started.plusSeconds(1));
		throwFrom(expectRunAt(failed.started.plusSeconds(1)));
		expectNoRunFor(PERIOD);
	}

	@Test
	void requestCountsAsTheRetryOfAScheduledRunEvenDuringAPause() {
		this.retries = 1;
		newOwner();
		Run failed = expectRun();
		throwFrom(failed);
		command(JobCommand.Kind.PAUSE, KEY);
		expectNoRunFor(PERIOD);
		command(JobCommand.Kind.RUN, KEY);
		assertThat(expectRun()).returns(failed.due(), Run::due).returns(2, Run::attempt);
	}

	@Test
	void crashDuringALongRunCountsAsAnAttempt() {
		newOwner();
		Run run = expectRun();
		pass(LONG_RUN);
		crashDuring(run).instance.tell((machine) -> machine.setCrashedSessions(Set.of(run.shard().sessionId())));
		assertThat(expectRun().attempt()).isEqualTo(2);
	}

	@Test
	void handoffDoesNotCountAsACrashAgainstARunThatIsDue() {
		Ownership shard = newOwner();
		complete(expectRun());
		shard.handOff();
		pass(PERIOD);
		newOwner();
		crashDuring(expectRun());
		expectRun();
	}

	@Test
	void runThatIsPausedWhileItsStartIsStoredDoesNotCountAsAborted() {
		this.schedule = EVERY_MINUTE;
		newOwner();
		expectNoRunFor(ofMinutes(1));
		command(JobCommand.Kind.PAUSE, KEY);
		expectNoRunFor(ofSeconds(2));
		assertThat(storedProgress().attempts()).isEqualTo(Progress.Attempts.NONE);
	}

	@Test
	void retryOfAnAbortedRunWaitsUntilItsStartIsStoredEvenInABurstOfShortRuns() {
		Instance owner = newOwner().instance;
		Run run = expectRun();
		owner.canWrite = false;
		owner.tell((machine) -> machine.finished(run, "ShardNotHeldException", false));
		expectNoRunFor(ofSeconds(3));
	}

	@Test
	void retryOfARequestedRunDoesNotDelayAScheduledOne() {
		this.retries = 1;
		newOwner();
		complete(expectRun());
		Instant due = now().plus(PERIOD);
		pass(PERIOD.minus(MOMENT));
		command(JobCommand.Kind.RUN, KEY);
		throwFrom(expectRun());
		expectRunAt(due);
	}

	@Test
	void nextOwnerStartsNoRunBeforeItsTakeoverIsStored() {
		Ownership former = newOwner();
		complete(expectRun());
		former.handOff();
		pass(PERIOD);
		// After this short run, the next one would start without a write of its own.
		Instance owner = new Instance().own("b").instance;
		complete(expectRun());
		pass(MOMENT);
		owner.own(KEY.shard());
		expectRun();
		assertThat(storedProgress().handedOver()).as("a crash would look like a handoff").isFalse();
	}

	/** Ends the process of a run, and returns the shard at its next owner. */
	private Ownership crashDuring(Run run) {
		((Ownership) run.shard()).instance.crash();
		return newOwner();
	}

	private Ownership giveUpARunOfAFrequentJob() {
		this.schedule = fixedDelay(ofSeconds(1));
		newOwner();
		crashDuring(expectRun());
		crashDuring(expectRun());
		return crashDuring(expectRunAfter(CRASH_BACKOFF));
	}

	private Ownership runAtMostOnceEveryMinute() {
		this.missed = Missed.SKIP;
		this.schedule = EVERY_MINUTE;
		Ownership shard = newOwner();
		pass(ofSeconds(2));
		return shard;
	}

	private void handOffJustBeforeTheFirstMinute(Ownership shard) {
		pass(Duration.between(now(), MIDNIGHT.plusSeconds(59)));
		shard.handOff();
	}

}
